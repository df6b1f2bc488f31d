package io.wgfabric.webui;

import static java.util.Objects.requireNonNull;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.ConsoleMessage;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ReducedMotion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A headless Chromium browser for Playwright tests. It uses the Debian package {@code chromium-headless-shell}, and
 * Node.js from the PATH.
 */
final class HeadlessBrowser implements AutoCloseable {
    private static final Path CHROMIUM = Path.of("/usr/bin/chromium-headless-shell");
    /** The directory for the unpacked Playwright driver. Each process has its own, so parallel tests do not clash. */
    private static final Path DRIVER_DIR =
            Path.of("target", "playwright-" + ProcessHandle.current().pid());

    private static final String DRIVER_RESOURCE = "/driver/package";
    private static final int WIDTH = 1280;
    private static final int HEIGHT = 900;

    /** The timeout for browser operations, long enough for a heavily loaded host. */
    private static final double TIMEOUT_MILLIS = 60_000;

    /** The Chromium instance that all tests in this process share. It exits with the process. */
    private static @Nullable Browser chromium;

    private final List<BrowserContext> contexts = new ArrayList<>();

    /** Browser errors and warnings: CSP violations, uncaught exceptions and missing resources. */
    private final List<String> consoleErrors = new ArrayList<>();

    /** The viewport size and color scheme of a page. */
    record DisplayProfile(int width, int height, boolean dark) {
        static final DisplayProfile LIGHT = new DisplayProfile(WIDTH, HEIGHT, false);
        static final DisplayProfile DARK = new DisplayProfile(WIDTH, HEIGHT, true);
        static final DisplayProfile PHONE = new DisplayProfile(390, 844, false);
    }

    /** An instance of its own that verifies certificates, or null to use the shared one. */
    private final @Nullable Browser verifying;

    HeadlessBrowser() {
        verifying = null;
    }

    /** Starts a browser that verifies certificates with the NSS database in a home directory. */
    HeadlessBrowser(Path home) {
        verifying = launch(new BrowserType.LaunchOptions()
                .setEnv(Map.of("HOME", home.toString()))
                // Third-party pages load web fonts.
                .setArgs(List.of("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1")));
    }

    private static Browser chromium() {
        if (chromium == null || !chromium.isConnected()) {
            chromium = launch(new BrowserType.LaunchOptions());
        }
        return chromium;
    }

    private static Browser launch(BrowserType.LaunchOptions options) {
        if (!Files.isExecutable(CHROMIUM)) {
            throw new AssertionError("this test requires " + CHROMIUM);
        }
        if (!Files.exists(DRIVER_DIR)) {
            unpackDriver();
        }
        System.setProperty("playwright.cli.dir", DRIVER_DIR.toAbsolutePath().toString());
        Playwright playwright = Playwright.create(new Playwright.CreateOptions()
                .setEnv(Map.of("PLAYWRIGHT_NODEJS_PATH", "node", "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        return playwright.chromium().launch(options.setExecutablePath(CHROMIUM).setHeadless(true));
    }

    private static void unpackDriver() {
        try {
            URI resource = Objects.requireNonNull(
                            Playwright.class.getResource(DRIVER_RESOURCE + "/cli.js"), "Playwright driver not found")
                    .toURI();
            try (FileSystem jar = FileSystems.newFileSystem(resource, Map.of());
                    Stream<Path> files = Files.walk(jar.getPath(DRIVER_RESOURCE))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Path relative = jar.getPath(DRIVER_RESOURCE).relativize(file);
                    Path copy = DRIVER_DIR.resolve("package").resolve(relative.toString());
                    Files.createDirectories(Objects.requireNonNull(copy.getParent()));
                    Files.copy(file, copy);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    Page newPage(DisplayProfile display) {
        BrowserContext context = (verifying == null ? chromium() : verifying)
                .newContext(new Browser.NewContextOptions()
                        // The shared browser does not trust the cluster CA.
                        .setIgnoreHTTPSErrors(verifying == null)
                        .setPermissions(List.of("clipboard-read", "clipboard-write"))
                        .setColorScheme(display.dark() ? ColorScheme.DARK : ColorScheme.LIGHT)
                        .setReducedMotion(ReducedMotion.REDUCE)
                        .setViewportSize(display.width(), display.height()));
        context.setDefaultTimeout(TIMEOUT_MILLIS);
        contexts.add(context);
        Page page = context.newPage();
        page.onConsoleMessage(this::recordConsoleMessage);
        page.onPageError(error -> consoleErrors.add(error));
        return page;
    }

    private void recordConsoleMessage(ConsoleMessage message) {
        if (message.type().equals("error") || message.type().equals("warning")) {
            consoleErrors.add(message.text() + " at " + message.location());
        }
    }

    /** Discards the console errors caused by expected responses with this HTTP status. */
    void discardErrorsWithStatus(int status) {
        consoleErrors.removeIf(entry -> entry.contains("status of " + status));
    }

    List<String> consoleErrors() {
        return List.copyOf(consoleErrors);
    }

    private static String axeScript() {
        try (InputStream script =
                Objects.requireNonNull(HeadlessBrowser.class.getResourceAsStream("/axe.min.js"), "axe-core")) {
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the serious and critical violations that axe-core finds on a page, one line each. */
    static List<String> accessibilityViolations(Page page) {
        // The page's CSP blocks injected scripts, but does not apply to the driver.
        if ("undefined".equals(page.evaluate("() => typeof axe"))) {
            page.evaluate("() => {\n" + axeScript() + "\n}");
        }
        Object violations = page.evaluate("""
                async () => (await axe.run(document, { resultTypes: ["violations"] })).violations
                  .filter((each) => ["serious", "critical"].includes(each.impact))
                  .flatMap((each) => each.nodes.map((node) => `${each.id} (${each.impact}): ${node.html.slice(0, 200)}: ${node.failureSummary}`))
                """);
        return ((List<?>) requireNonNull(violations))
                .stream().map(String::valueOf).toList();
    }

    @Override
    public void close() {
        contexts.forEach(BrowserContext::close);
        if (verifying != null) {
            verifying.close();
        }
    }
}
