package io.wgfabric.scale.bench;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.tomcat.OverlayConnector;
import io.wgfabric.scale.dataplane.TcpTransferMain;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.apache.catalina.startup.Tomcat;

/**
 * Joins as a {@link FabricPeer} with {@code FABRIC_TOKEN}, and serves HTTP on port 80 of the overlay. The arguments are a
 * directory, and whether Tomcat has an {@link OverlayConnector} instead of an exposed loopback port.
 */
@SuppressWarnings("SystemOut")
public final class TomcatPeerMain {
    private static final int PORT = 80;

    private TomcatPeerMain() {}

    public static void main(String[] arguments) throws Exception {
        FabricPeer peer = FabricPeer.builder(Path.of(arguments[0], "peer"))
                .name("tomcat")
                .token(System.getenv("FABRIC_TOKEN"))
                .start();
        boolean isOnOverlay = Boolean.parseBoolean(arguments[1]);
        var tomcat = new Tomcat();
        tomcat.setBaseDir(arguments[0]);
        if (isOnOverlay) {
            Overlay.addConnector(tomcat, peer);
        } else {
            var server = new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), tomcat.getConnector().getPort());
            // The return type can differ in the baseline build.
            FabricPeer.class
                    .getMethod("expose", int.class, InetSocketAddress.class)
                    .invoke(peer, PORT, server);
        }
        Tomcat.addServlet(tomcat.addContext("", null), "greeting", new GreetingServlet())
                .addMapping("/");
        tomcat.start();
        System.out.println(
                TcpTransferMain.READY_PREFIX + peer.addresses().get(0).getHostAddress());
        tomcat.getServer().await();
    }

    /** A separate class, so that a baseline build without the connector can run this program. */
    private static final class Overlay {
        static void addConnector(Tomcat tomcat, FabricPeer peer) {
            tomcat.setConnector(new OverlayConnector(peer, PORT));
        }
    }

    private static final class GreetingServlet extends HttpServlet {
        private static final long serialVersionUID = 1L;

        @Override
        protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
            response.getOutputStream().print("Hello, " + request.getRemoteUser());
        }
    }
}
