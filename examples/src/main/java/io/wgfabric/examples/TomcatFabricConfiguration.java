package io.wgfabric.examples;

import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.ManagerTlsConfig;
import io.wgfabric.manager.http.FabricServlet;
import jakarta.servlet.ServletException;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.ActionCode;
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
            tomcat.addEngineValves(new ThreadLimitValve());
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

    /**
     * Reserves half of Tomcat's 200 threads for the manager. Spring's controllers, and its filter for form bodies, hold a
     * thread while they wait for a slow client.
     */
    private static final class ThreadLimitValve extends ValveBase {
        private final Semaphore threads = new Semaphore(100);

        ThreadLimitValve() {
            super(true);
        }

        @Override
        public void invoke(Request request, Response response) throws IOException, ServletException {
            boolean form = String.valueOf(request.getContentType())
                    .toLowerCase(Locale.ROOT)
                    .contains("form");
            int permits = form || !"/v1".equals(request.getServletPath()) ? 1 : 0;
            if (threads.tryAcquire(permits)) {
                try {
                    getNext().invoke(request, response);
                } finally {
                    threads.release(permits);
                }
            } else {
                response.setStatus(503);
            }
            if (!request.isAsync() && !request.isFinished()) {
                // Close the connection instead of waiting for the rest of an unread body.
                request.getCoyoteRequest().action(ActionCode.DISABLE_SWALLOW_INPUT, null);
            }
        }
    }
}
