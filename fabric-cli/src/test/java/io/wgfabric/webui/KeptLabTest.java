package io.wgfabric.webui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static io.wgfabric.webui.BrowserTestActions.heading;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@code ./fabric lab --keep} as an unprivileged user and follows {@code docs/tutorials/lab.md}. Writes {@code
 * lab.png} to the directory set by {@code -Dui.screenshots=DIR}.
 */
@Tag("ui")
@Timeout(value = 12, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class KeptLabTest {
    private static final Path ROOT = Path.of("..");
    private static final Path SCREENSHOT =
            Path.of(System.getProperty("ui.screenshots", "target/screenshots"), "lab.png");
    private static final String UNPRIVILEGED = ".ci/unprivileged ";
    private static final String MANAGER_DOWN = " is a manager that is not participating in Raft";
    private static final String LINK = "(https://127\\.0\\.0\\.1:\\d+/ui/#code=\\S+)";

    private final List<Process> processes = new ArrayList<>();
    private final List<String> executed = new ArrayList<>();

    private record Lab(Process process, String output) {}

    @AfterEach
    void killProcesses() {
        processes.forEach(Process::destroyForcibly);
    }

    @Test
    void tutorialWorksWithoutRoot() throws Exception {
        PlaywrightAssertions.setDefaultAssertionTimeout(120_000);
        Lab lab = startLab(UNPRIVILEGED + "./fabric lab --keep");
        List<ProcessHandle> labProcesses = lab.process().descendants().toList();
        String leader = find("lab kill (m\\d)", lab.output());
        String uiManager = find("web UI of (m\\d)", lab.output());

        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            Page page = browser.newPage(new HeadlessBrowser.DisplayProfile(1440, 900, false));
            page.navigate(find(LINK, lab.output()));
            assertThat(page.getByText("Nothing needs attention")).isVisible();
            assertThat(page.locator("main")).containsText("9 of 9");
            assertThat(page.locator("main[aria-busy]")).hasCount(0);
            page.screenshot(new Page.ScreenshotOptions().setPath(SCREENSHOT));

            assertTrue(run(0, "./fabric lab exec p1 -- wg show").contains("latest handshake"));
            assertTrue(run(0, "./fabric lab exec " + uiManager + " -- fabric status")
                    .contains(leader));
            run(0, "./fabric lab exec p1 -- ping -c 1 " + find("(?m)^p2 +peer +(\\S+)", lab.output()));
            run(7, "./fabric lab exec p2 -- sh -c 'exit 7'");
            assertTrue(run(1, "./fabric lab kill m9").contains("no node 'm9'"));

            run(0, "./fabric lab kill " + leader);
            assertThat(page.getByText(leader + MANAGER_DOWN)).isVisible();
            run(0, "./fabric lab start " + leader);
            assertThat(page.getByText("Nothing needs attention")).isVisible();

            assertTrue(run(0, "./fabric lab kill " + uiManager).contains("lab link"));
            assertThat(heading(page, "Sign in")).isVisible();
            page.navigate(find(LINK, run(0, "./fabric lab link")));
            assertThat(page.getByText(uiManager + MANAGER_DOWN)).isVisible();
        }

        run(0, "./fabric lab stop");
        assertEquals(0, lab.process().waitFor());
        assertEquals(
                List.of(), labProcesses.stream().filter(ProcessHandle::isAlive).toList());
        assertTrue(run(1, "./fabric lab link").contains("no running lab"));
        List<String> documented = Files.readAllLines(ROOT.resolve("docs/tutorials/lab.md")).stream()
                .filter(line -> line.startsWith("./fabric "))
                .map(KeptLabTest::normalize)
                .toList();
        assertFalse(documented.isEmpty());
        assertTrue(executed.containsAll(documented), () -> "executed only " + executed + " of " + documented);
    }

    @ParameterizedTest
    @CsvSource({"KILL, .ci/unprivileged", "INT, env"})
    void signalLeavesNothingBehind(String signal, String user) throws Exception {
        // A process that a script started in the background inherits an ignored SIGINT.
        Lab lab = startLab("env --default-signal=INT " + user + " ./fabric lab --keep --managers 1 --peers 2");
        List<ProcessHandle> labProcesses = lab.process().descendants().toList();
        String data = runScript(0, user + " ./fabric lab exec p1 -- printenv FABRIC_DATA")
                .strip();
        runScript(0, user + " ./fabric lab exec p1 -- test -d " + data);

        runScript(0, "kill -" + signal + " " + lab.process().pid());

        lab.process().waitFor();
        labProcesses.forEach(process -> process.onExit().join());
        assertFalse(Files.exists(Path.of(data)), data);
    }

    @Test
    void missingProgramIsOneLineWithTheInstallCommand() throws Exception {
        String hideFping = "unshare --mount sh -c 'mount --bind /dev/null /usr/bin/fping && exec \"$@\"' - ";

        assertEquals(
                "fabric: the lab needs fping; on Debian or Ubuntu, run"
                        + " 'sudo apt-get install --no-install-recommends fping'\n",
                runScript(1, hideFping + UNPRIVILEGED + "./fabric lab"));
    }

    @Test
    void disabledUserNamespacesAreOneLineWithTheRemedy() throws Exception {
        String disable = "unshare --map-user=1000 --map-group=1000 --keep-caps sh -c"
                + " 'echo 0 >/proc/sys/user/max_user_namespaces && exec \"$@\"' - ";

        assertEquals(
                "fabric: this system restricts user namespaces (user.max_user_namespaces=0); run 'sudo ./fabric lab'\n",
                runScript(1, UNPRIVILEGED + disable + "./fabric lab"));
    }

    /** Starts a lab and reads its output up to the last line of its instructions. */
    private Lab startLab(String script) throws IOException {
        Process process = start(script);
        BufferedReader reader = process.inputReader(StandardCharsets.UTF_8);
        StringBuilder output = new StringBuilder();
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
            System.out.println(line);
            output.append(line).append('\n');
            if (line.contains(" lab stop ")) {
                assertTrue(output.toString().contains("All checks passed"), output::toString);
                return new Lab(process, output.toString());
            }
        }
        throw new AssertionError("the lab exited:\n" + output);
    }

    private String run(int expectedStatus, String command) throws IOException, InterruptedException {
        return runScript(expectedStatus, UNPRIVILEGED + command);
    }

    private String runScript(int expectedStatus, String script) throws IOException, InterruptedException {
        Process process = start(script);
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(expectedStatus, process.waitFor(), script + "\n" + output);
        return output;
    }

    private Process start(String script) throws IOException {
        executed.add(normalize(script.replace(UNPRIVILEGED, "")));
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script.startsWith("kill ") ? script : "exec " + script)
                .directory(ROOT.toFile())
                .redirectErrorStream(true);
        builder.environment().put("FABRIC_BUILD", "never");
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    /** Masks the managers' names and the peers' addresses, which differ between runs. */
    private static String normalize(String command) {
        return command.replaceAll("\\bm\\d\\b", "MANAGER").replaceAll("[0-9.]{7,}", "ADDRESS");
    }

    private static String find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertTrue(matcher.find(), () -> regex + " not found in:\n" + text);
        return matcher.group(1);
    }
}
