package android.os;

/** Tells the parser of the WireGuard app that this is Android 10, which has {@link android.net.InetAddresses}. */
public interface Build {
    interface VERSION {
        int SDK_INT = 29;
    }
}
