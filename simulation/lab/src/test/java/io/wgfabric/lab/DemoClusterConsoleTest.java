package io.wgfabric.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.TestClusterException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DemoClusterConsoleTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    private DemoClusterConsole console(boolean interactive, boolean color) {
        return new DemoClusterConsole(new PrintStream(bytes, true, StandardCharsets.UTF_8), interactive, color);
    }

    private String output() {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @Test
    void printsOnePlainLinePerStepWithoutTerminal() {
        DemoClusterConsole console = console(false, false);
        console.beginStep("1 bootstrap");
        console.setActivity("m1 is starting");
        console.endStep(DemoClusterConsole.StepStatus.OK, Duration.ofMillis(1500), "m1 is ready");
        assertEquals(
                "  ok     1 bootstrap                               1.50 s  m1 is ready" + System.lineSeparator(),
                output());
    }

    @Test
    void showsRunningStepOnTerminal() {
        DemoClusterConsole console = console(true, true);
        console.beginStep("1 bootstrap");
        assertTrue(output().startsWith("\r\u001b[K"), output());
        assertTrue(output().contains("1 bootstrap"), output());
        console.endStep(DemoClusterConsole.StepStatus.FAILED, Duration.ZERO, "");
        assertTrue(output().contains("\u001b[1;31mFAILED\u001b[0m"), output());
    }

    @Test
    void mutedConsolePrintsOnlyUnmutedLines() {
        DemoClusterConsole console = console(false, false);
        console.mute();
        console.beginStep("1 bootstrap");
        console.endStep(DemoClusterConsole.StepStatus.FAILED, Duration.ZERO, "killed");
        console.println("suppressed output");
        console.printUnmuted("removed");
        assertEquals("removed" + System.lineSeparator(), output());
    }

    @Test
    void failedCheckMarksStepAndRunContinues() {
        DemoClusterReport report = new DemoClusterReport();
        DemoClusterConsole console = console(false, false);
        report.runStep(console, "1 rotation", () -> {
            report.check("no packet loss", false, "3 lost");
            return "3 lost";
        });
        report.runStep(console, "2 next", () -> "fine");
        assertTrue(output().contains("FAILED 1 rotation"), output());
        assertTrue(output().contains("ok     2 next"), output());
        report.print(console, List.of(), Duration.ZERO);
        assertEquals(
                List.of("no packet loss: 3 lost"),
                output().lines()
                        .filter(line -> line.contains("3 lost"))
                        .map(String::strip)
                        .toList());
        assertTrue(output().contains("1 check FAILED"), output());
    }

    @Test
    void exceptionInStepIsReportedAndRethrown() {
        DemoClusterReport report = new DemoClusterReport();
        DemoClusterConsole console = console(false, false);
        assertThrows(
                TestClusterException.class,
                () -> report.runStep(console, "1 bootstrap", () -> {
                    throw new TestClusterException("m1 failed to start");
                }));
        assertEquals(1, report.failureCount());
        assertTrue(output().contains("m1 failed to start"), output());
        assertFalse(output().contains("\u001b"), output());
    }
}
