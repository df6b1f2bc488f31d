package android.os;

/**
 * A stub of Android's {@code Build} class that reports Android 10. The WireGuard app's parser needs that version to use
 * {@link android.net.InetAddresses}.
 */
public interface Build {
    interface VERSION {
        int SDK_INT = 29;
    }
}
