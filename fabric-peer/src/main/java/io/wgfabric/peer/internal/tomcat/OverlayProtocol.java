package io.wgfabric.peer.internal.tomcat;

import io.wgfabric.peer.FabricPeer;
import java.util.Arrays;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Pipeline;
import org.apache.catalina.connector.Connector;
import org.apache.coyote.http11.Http11NioProtocol;

/** HTTP on an {@link OverlayEndpoint}. Spring Boot creates it by name, so it gets its peer after construction. */
public final class OverlayProtocol extends Http11NioProtocol {
    public OverlayProtocol() {
        super(new OverlayEndpoint());
    }

    /**
     * Prepares a connector with this protocol before it starts.
     *
     * @param alsoOnHost whether it also listens on the same port of the host
     * @param callerIsPrincipal whether the Servlet API presents the calling node as the user, unless one has logged in
     */
    public static void attach(Connector connector, FabricPeer peer, boolean alsoOnHost, boolean callerIsPrincipal) {
        if (!(connector.getProtocolHandler() instanceof OverlayProtocol protocol)) {
            throw new IllegalStateException("Cannot listen on the overlay with "
                    + connector.getProtocolHandlerClassName() + "; do not set Tomcat's protocol");
        }
        protocol.endpoint().attach(peer, alsoOnHost);
        connector.addLifecycleListener(event -> {
            if (event.getType().equals(Lifecycle.BEFORE_START_EVENT)) {
                Pipeline pipeline = connector.getService().getContainer().getPipeline();
                if (Arrays.stream(pipeline.getValves()).noneMatch(CallerValve.class::isInstance)) {
                    pipeline.addValve(new CallerValve(callerIsPrincipal));
                }
            }
        });
    }

    private OverlayEndpoint endpoint() {
        return (OverlayEndpoint) getEndpoint();
    }

    @Override
    protected String getNamePrefix() {
        return isSSLEnabled() ? "https-overlay" : "http-overlay";
    }

    @Override
    public int getLocalPort() {
        return endpoint().overlayPort();
    }

    /** Drains first, because a paused Tomcat rejects the next request on each keep-alive connection. */
    @Override
    public void pause() throws Exception {
        try {
            endpoint().drain();
        } finally {
            super.pause();
        }
    }

    @Override
    public void resume() throws Exception {
        endpoint().stopDraining();
        super.resume();
    }
}
