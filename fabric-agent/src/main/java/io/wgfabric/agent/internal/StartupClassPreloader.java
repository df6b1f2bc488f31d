package io.wgfabric.agent.internal;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.SignatureProviderSelector;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.bouncycastle.math.ec.rfc8032.Ed25519;

/** Initializes the TLS, signature, JSON and socket libraries in the background, to shorten the agent's startup. */
public final class StartupClassPreloader extends Thread {
    private final boolean joining;

    /** @param joining whether a request to a manager precedes the tunnel setup */
    public StartupClassPreloader(boolean joining) {
        super("fabric-preload");
        this.joining = joining;
        setDaemon(true);
    }

    @Override
    public void run() {
        // The main thread parses the command line meanwhile. It then needs the libraries in this order.
        Json.warmUp(IdentityStore.Identity.class);
        try {
            KeyFactory.getInstance("EC");
            Ed25519.precompute();
            if (joining) {
                SSLContext tls = SSLContext.getInstance("TLSv1.3");
                tls.init(null, new TrustManager[0], null);
                tls.createSSLEngine();

                Json.warmUp(JoinRequest.class);
                Json.warmUp(JoinResponse.class);
            }
            Json.warmUp(Netmap.class);
            Json.warmUp(NetmapDelta.class);
            CertificateFactory.getInstance("X.509");
            var unusedContext = SignatureProviderSelector.joseContext();
            UdpEventLoop.warmUp();
        } catch (GeneralSecurityException e) {
            // Ignored: the code that needs the algorithm reports the error.
        }
    }
}
