package android.net;

import io.wgfabric.api.net.Address;
import java.net.InetAddress;

/** Stub of the Android class that the WireGuard app's configuration parser uses to parse IP addresses. */
public final class InetAddresses {
    private InetAddresses() {}

    public static InetAddress parseNumericAddress(String text) {
        return Address.parse(text).toInetAddress();
    }
}
