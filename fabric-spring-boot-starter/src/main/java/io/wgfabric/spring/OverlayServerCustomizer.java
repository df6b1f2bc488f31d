package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.internal.tomcat.OverlayProtocol;
import io.wgfabric.spring.FabricPeerProperties.Listen;
import java.net.InetAddress;
import org.apache.catalina.connector.Connector;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.server.WebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.core.env.Environment;

/** Moves the application's connector to the overlay. It replaces only the protocol, so {@code server.*} applies. */
@ConditionalOnClass(WebServerFactoryCustomizer.class)
@ConditionalOnWebApplication
final class OverlayServerCustomizer implements WebServerFactoryCustomizer<WebServerFactory> {
    private final ObjectProvider<FabricPeer> peers;
    private final Listen listen;
    private final boolean callerIsPrincipal;
    private final Environment environment;

    OverlayServerCustomizer(
            ObjectProvider<FabricPeer> peers, FabricPeerProperties properties, Environment environment) {
        this.peers = peers;
        this.listen = properties.server().listen();
        this.callerIsPrincipal = properties.security().enabled();
        this.environment = environment;
    }

    @Override
    public void customize(WebServerFactory factory) {
        if (listen != Listen.HOST) {
            requireTomcat(factory);
        }
        // Needed on the host too: the server creates its filters, and any data source that they use, before other
        // beans.
        FabricPeer peer = peers.getObject();
        if (RunMode.isDetached(environment)) {
            BootCompatibility.call(factory, "setAddress", InetAddress.getLoopbackAddress());
        } else if (listen != Listen.HOST) {
            BootCompatibility.call(factory, "setProtocol", OverlayProtocol.class.getName());
            Object customizer =
                    BootCompatibility.implement(BootCompatibility.CONNECTOR_CUSTOMIZER.orElseThrow(), arguments -> {
                        OverlayProtocol.attach(
                                (Connector) arguments[0], peer, listen == Listen.BOTH, callerIsPrincipal);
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
}
