package android.os;

/** Stub that makes the WireGuard app's parser detect Android 10, which provides {@link android.net.InetAddresses}. */
public interface Build {
    interface VERSION {
        int SDK_INT = 29;
    }
}
