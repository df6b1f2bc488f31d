package io.wgfabric.examples;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.ManagerTlsConfig;
import io.wgfabric.manager.http.FabricServlet;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.apache.tomcat.util.net.SSLUtil;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Mounts the application's {@link EmbeddedManager} bean in Spring Boot's Tomcat. */
@Configuration(proxyBeanMethods = false)
class TomcatFabricConfiguration {
    @Bean
    ServletRegistrationBean<FabricServlet> fabricServlet(EmbeddedManager manager) {
        return new ServletRegistrationBean<>(new FabricServlet(manager.handler()), "/v1/*");
    }

    @Bean
    WebServerFactoryCustomizer<TomcatServletWebServerFactory> fabricPort(EmbeddedManager manager) {
        return tomcat -> {
            tomcat.setAddress(manager.address().getAddress());
            tomcat.setPort(manager.address().getPort());
            tomcat.addConnectorCustomizers(connector -> configureTls(connector, manager.tls()));
        };
    }

    private static void configureTls(Connector connector, ManagerTlsConfig tls) {
        SSLHostConfig host = new SSLHostConfig();
        host.setProtocols("TLSv1.3");
        host.setCertificateVerification("optional");
        var certificate = new SSLHostConfigCertificate(host, SSLHostConfigCertificate.Type.UNDEFINED);
        certificate.setSslContext(SSLUtil.createSSLContext(tls.context(), tls.keyManager(), tls.trustManager()));
        host.addCertificate(certificate);
        connector.addSslHostConfig(host);
        connector.setScheme("https");
        connector.setSecure(true);
        connector.setProperty("SSLEnabled", "true");
    }
}
