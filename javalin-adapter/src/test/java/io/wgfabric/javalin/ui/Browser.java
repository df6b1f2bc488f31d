package io.wgfabric.javalin.ui;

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
 * Opens pages in the machine's own Chromium without a window, driven by Playwright with the machine's own node:
 * Playwright's own copies of the two have 200 MB each. It needs Debian's packages {@code chromium-headless-shell} and
 * {@code nodejs}. For one thread.
 */
final class Browser implements AutoCloseable {
    private static final Path CHROMIUM = Path.of("/usr/bin/chromium-headless-shell");
    private static final Path NODE = Path.of("/usr/bin/node");
    /** Each process of tests has its own copy: one that unpacks replaces files that another one's driver is loading. */
    private static final Path DRIVER =
            Path.of("target", "playwright-" + ProcessHandle.current().pid());

    private static final String IN_JAR = "/driver/package";
    private static final int WIDTH = 1280;
    private static final int HEIGHT = 900;

    /** The longest wait, for a machine that has other things to do. */
    private static final double PATIENCE_MILLIS = 60_000;

    /** All tests of a process share the program, which ends with the process. They share no cookie or cache. */
    private static com.microsoft.playwright.@Nullable Browser chromium;

    private final List<BrowserContext> contexts = new ArrayList<>();

    /** The browser's complaints: about what its policy refused, errors that no script caught, and missing files. */
    private final List<String> complaints = new ArrayList<>();

    /** The size and colours of a page. */
    record Look(int width, int height, boolean dark) {
        static final Look LIGHT = new Look(WIDTH, HEIGHT, false);
        static final Look DARK = new Look(WIDTH, HEIGHT, true);
        static final Look PHONE = new Look(390, 844, false);
    }

    private static com.microsoft.playwright.Browser chromium() {
        if (chromium == null || !chromium.isConnected()) {
            chromium = launch();
        }
        return chromium;
    }

    private static com.microsoft.playwright.Browser launch() {
        for (Path program : List.of(CHROMIUM, NODE)) {
            if (!Files.isExecutable(program)) {
                throw new AssertionError("this check needs the program " + program);
            }
        }
        if (!Files.exists(DRIVER)) {
            unpackDriver();
        }
        System.setProperty("playwright.cli.dir", DRIVER.toAbsolutePath().toString());
        Playwright playwright = Playwright.create(new Playwright.CreateOptions()
                .setEnv(Map.of("PLAYWRIGHT_NODEJS_PATH", NODE.toString(), "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        return playwright
                .chromium()
                .launch(new BrowserType.LaunchOptions()
                        .setExecutablePath(CHROMIUM)
                        .setHeadless(true));
    }

    private static void unpackDriver() {
        try {
            URI found = Objects.requireNonNull(Playwright.class.getResource(IN_JAR + "/cli.js"), "Playwright's driver")
                    .toURI();
            try (FileSystem jar = FileSystems.newFileSystem(found, Map.of());
                    Stream<Path> files = Files.walk(jar.getPath(IN_JAR))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Path copy = DRIVER.resolve("package")
                            .resolve(jar.getPath(IN_JAR).relativize(file).toString());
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

    /** Opens a page in a browser without any history. */
    Page page(Look look) {
        BrowserContext context = chromium()
                .newContext(new com.microsoft.playwright.Browser.NewContextOptions()
                        // The browser does not know the cluster's own authority.
                        .setIgnoreHTTPSErrors(true)
                        .setPermissions(List.of("clipboard-read", "clipboard-write"))
                        .setColorScheme(look.dark() ? ColorScheme.DARK : ColorScheme.LIGHT)
                        .setReducedMotion(ReducedMotion.REDUCE)
                        .setViewportSize(look.width(), look.height()));
        context.setDefaultTimeout(PATIENCE_MILLIS);
        contexts.add(context);
        Page page = context.newPage();
        page.onConsoleMessage(this::heard);
        page.onPageError(error -> complaints.add(error));
        return page;
    }

    private void heard(ConsoleMessage message) {
        if (message.type().equals("error") || message.type().equals("warning")) {
            complaints.add(message.text() + " at " + message.location());
        }
    }

    /** Forgets the complaints about requests that were meant to be refused. */
    void forgetRefusals() {
        complaints.removeIf(complaint -> complaint.contains("status of 401"));
    }

    List<String> complaints() {
        return List.copyOf(complaints);
    }

    private static String axe() {
        try (InputStream script =
                Objects.requireNonNull(Browser.class.getResourceAsStream("/axe.min.js"), "axe-core")) {
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the serious and critical faults that axe-core finds in a page, one line each. */
    static List<String> findings(Page page) {
        // The page's own policy lets no script in, but it does not bind the driver.
        if (page.evaluate("() => typeof axe").equals("undefined")) {
            page.evaluate("() => {\n" + axe() + "\n}");
        }
        Object found = page.evaluate("""
                async () => (await axe.run(document, { resultTypes: ["violations"] })).violations
                  .filter((each) => ["serious", "critical"].includes(each.impact))
                  .flatMap((each) => each.nodes.map((node) => `${each.id} (${each.impact}): ${node.html.slice(0, 200)}: ${node.failureSummary}`))
                """);
        return ((List<?>) found).stream().map(String::valueOf).toList();
    }

    @Override
    public void close() {
        contexts.forEach(BrowserContext::close);
    }
}
