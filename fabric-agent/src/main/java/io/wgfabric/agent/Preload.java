package io.wgfabric.agent;

import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapDelta;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import java.net.ProxySelector;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.bouncycastle.math.ec.rfc8032.Ed25519;

/**
 * Sets up the libraries that an agent is about to use, on a thread beside the one that starts it. In a Java that has just
 * started their tables take longer than the work that they are for. It does nothing that would not be done anyway.
 */
public final class Preload extends Thread {
    private final boolean joins;

    /** @param joins whether a request to a manager comes before the tunnel */
    public Preload(boolean joins) {
        super("fabric-preload");
        this.joins = joins;
        setDaemon(true);
    }

    @Override
    public void run() {
        // The first logger makes Java open all jars.
        System.getLogger(Preload.class.getName()).isLoggable(System.Logger.Level.INFO);
        try {
            KeyFactory.getInstance("EC");
            Ed25519.precompute();
            if (joins) {
                SSLContext tls = SSLContext.getInstance("TLSv1.3");
                tls.init(null, new TrustManager[0], null);
                tls.createSSLEngine();
                ProxySelector.getDefault();
                RecordCodec.warmUp(JoinRequest.class);
                RecordCodec.warmUp(JoinResponse.class);
            }
            RecordCodec.warmUp(Netmap.class);
            RecordCodec.warmUp(NetmapDelta.class);
            CertificateFactory.getInstance("X.509");
        } catch (GeneralSecurityException e) {
            // Whoever needs it says what is missing.
        }
    }
}
