package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.internal.tomcat.OverlayProtocol;
import io.wgfabric.spring.FabricPeerProperties.Listen;
import org.apache.catalina.connector.Connector;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.server.WebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Moves the application's connector to the overlay. It replaces only the protocol, so {@code server.*} applies. */
@ConditionalOnClass(WebServerFactoryCustomizer.class)
@ConditionalOnWebApplication
final class OverlayServerCustomizer implements WebServerFactoryCustomizer<WebServerFactory> {
    private final ObjectProvider<FabricPeer> peers;
    private final Listen listen;
    private final Environment environment;

    OverlayServerCustomizer(
            ObjectProvider<FabricPeer> peers, FabricPeerProperties properties, Environment environment) {
        this.peers = peers;
        this.listen = properties.server().listen();
        this.environment = environment;
    }

    @Override
    public void customize(WebServerFactory factory) {
        if (listen != Listen.HOST) {
            requireTomcat(factory);
        }
        if (listen == Listen.OVERLAY) {
            requireExplicitManagementAddress();
        }
        // Needed on the host too: the server creates its filters, and any data source that they use, before other
        // beans.
        FabricPeer peer = peers.getObject();
        if (listen != Listen.HOST) {
            BootCompatibility.call(factory, "setProtocol", OverlayProtocol.class.getName());
            Object customizer =
                    BootCompatibility.implement(BootCompatibility.CONNECTOR_CUSTOMIZER.orElseThrow(), arguments -> {
                        OverlayProtocol.attach((Connector) arguments[0], peer, listen == Listen.BOTH);
                        return arguments[0];
                    });
            BootCompatibility.call(factory, "addConnectorCustomizers", customizer);
        }
    }

    private static void requireTomcat(WebServerFactory factory) {
        if (BootCompatibility.TOMCAT_FACTORY
                .filter(type -> type.isInstance(factory))
                .isEmpty()) {
            throw new FabricStartupException(
                    "Cannot listen on the overlay with " + factory.getClass().getSimpleName(),
                    "Use spring-boot-starter-tomcat, or set fabric.peer.server.listen=host to listen only on the host.");
        }
    }

    private void requireExplicitManagementAddress() {
        int port = environment.getProperty("management.server.port", Integer.class, -1);
        boolean isSeparate =
                port == 0 || (port > 0 && port != environment.getProperty("server.port", Integer.class, 8080));
        if (isSeparate && !StringUtils.hasText(environment.getProperty("management.server.address"))) {
            throw new FabricStartupException(
                    "management.server.port would open a host port, to which the access policy does not apply",
                    "Remove it, or allow the port with management.server.address, such as 127.0.0.1 or 0.0.0.0.");
        }
    }
}
