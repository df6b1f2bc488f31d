import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Exits with status 0 if the manager of the given data directory is ready. Verifies it against the cluster CA. */
final class ContainerHealthCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private ContainerHealthCheck() {}

    public static void main(String[] arguments) {
        try {
            ManagerApiClientFactory.forLocalManager(Path.of(arguments[0])).call("GET", "/readyz", null, String.class, TIMEOUT);
        } catch (IOException | RuntimeException e) {
            System.out.println("not ready: " + e.getMessage());
            System.exit(1);
        }
        System.exit(0);
    }
}
