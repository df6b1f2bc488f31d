package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.internal.tomcat.OverlayProtocol;
import io.wgfabric.spring.FabricPeerProperties.Listen;
import java.net.InetAddress;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.tomcat.TomcatWebServerFactory;
import org.springframework.boot.web.server.ConfigurableWebServerFactory;
import org.springframework.boot.web.server.WebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Moves the application's connector to the overlay. It replaces only the protocol, so {@code server.*} applies. */
@ConditionalOnClass(WebServerFactoryCustomizer.class)
@ConditionalOnWebApplication
final class OverlayServerCustomizer implements WebServerFactoryCustomizer<WebServerFactory> {
    private static final boolean HAS_TOMCAT = ClassUtils.isPresent(
            "org.springframework.boot.tomcat.TomcatWebServerFactory", OverlayServerCustomizer.class.getClassLoader());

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
            ((ConfigurableWebServerFactory) factory).setAddress(InetAddress.getLoopbackAddress());
        } else if (listen != Listen.HOST) {
            TomcatCustomizer.attach(factory, peer, listen == Listen.BOTH, callerIsPrincipal);
        }
    }

    private static void requireTomcat(WebServerFactory factory) {
        if (!HAS_TOMCAT || !(factory instanceof TomcatWebServerFactory)) {
            throw new FabricStartupException(
                    "Cannot listen on the overlay with " + factory.getClass().getSimpleName(),
                    "Use spring-boot-starter-tomcat, or set fabric.peer.server.listen=host to listen only on the host.");
        }
    }

    /** A separate class, so that Spring can inspect the customizer in an application without Tomcat. */
    private static final class TomcatCustomizer {
        static void attach(WebServerFactory factory, FabricPeer peer, boolean alsoOnHost, boolean callerIsPrincipal) {
            var tomcat = (TomcatWebServerFactory) factory;
            tomcat.setProtocol(OverlayProtocol.class.getName());
            tomcat.addConnectorCustomizers(
                    connector -> OverlayProtocol.attach(connector, peer, alsoOnHost, callerIsPrincipal));
        }
    }
}
