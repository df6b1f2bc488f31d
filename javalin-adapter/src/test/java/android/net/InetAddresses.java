package android.net;

import io.wgfabric.api.Address;
import java.net.InetAddress;

/** Stands for the class of Android by which the parser of its WireGuard app reads addresses. */
public final class InetAddresses {
    private InetAddresses() {}

    public static InetAddress parseNumericAddress(String text) {
        return Address.parse(text).toInetAddress();
    }
}
