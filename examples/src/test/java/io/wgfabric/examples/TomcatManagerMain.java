package io.wgfabric.examples;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.ManagerTlsConfig;
import io.wgfabric.manager.http.FabricServlet;
import java.time.Duration;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.apache.tomcat.util.net.SSLUtil;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServer;
import org.springframework.boot.web.servlet.ServletRegistrationBean;

/** Serves a manager with {@link FabricServlet} in Tomcat. It has the environment and the ready message of the shop. */
final class TomcatManagerMain {
    private TomcatManagerMain() {}

    public static void main(String[] arguments) {
        EmbeddedManager manager = CustomerProvisioningService.managerBuilder().start();
        serve(manager);
        manager.awaitReady(Duration.ofMinutes(10));
        System.out.println("Shop is ready.");
    }

    static WebServer serve(EmbeddedManager manager) {
        var factory = new TomcatServletWebServerFactory(manager.address().getPort());
        factory.setAddress(manager.address().getAddress());
        factory.addConnectorCustomizers(connector -> configureTls(connector, manager.tls()));
        WebServer server =
                factory.getWebServer(new ServletRegistrationBean<>(new FabricServlet(manager.handler()), "/v1/*"));
        server.start();
        return server;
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
