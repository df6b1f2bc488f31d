package io.wgfabric.protocol.internal.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class HttpClientPoolTest {
    private static final String MANAGER = "m1:7443";

    private final HttpClientPool pool;

    HttpClientPoolTest() throws NoSuchAlgorithmException {
        SSLContext tls = SSLContext.getDefault();
        pool = new HttpClientPool(() -> tls, ProxySettings.fromEnvironment());
    }

    @Test
    void reusesASlowlyOpenedConnectionUntilItFails() {
        ManagerHttpClient patient = pool.get(MANAGER, true);
        pool.recordAttempt(MANAGER, patient, true);
        assertSame(patient, pool.get(MANAGER, false));
        assertNotSame(patient, pool.get("m2:7443", false));

        pool.recordAttempt(MANAGER, patient, false);
        assertNotSame(patient, pool.get(MANAGER, false));
    }

    @Test
    void reusedClientMayHaveAShorterTimeoutThanRequested() {
        pool.recordAttempt(MANAGER, pool.get(MANAGER, false), true);
        ManagerHttpClient reused = pool.get(MANAGER, true);
        assertTrue(pool.hasShortTimeout(reused));
        pool.recordAttempt(MANAGER, reused, false);
        assertFalse(pool.hasShortTimeout(pool.get(MANAGER, true)));
    }

    @Test
    void reconnectsWithTheShortTimeout() {
        ManagerHttpClient patient = pool.get(MANAGER, true);
        pool.recordAttempt(MANAGER, patient, true);
        pool.discardAll();

        assertNotSame(patient, pool.get(MANAGER, false));
    }
}
