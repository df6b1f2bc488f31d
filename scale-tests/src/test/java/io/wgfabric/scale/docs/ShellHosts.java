package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.scale.docs.MarkdownCommandParser.Entry;
import io.wgfabric.scale.docs.MarkdownCommandParser.Setup;
import java.util.List;

/** Hosts on which a test runs commands as a documentation page does, such as {@code m1$ fabric status}. */
public final class ShellHosts implements AutoCloseable {
    private final ShellTranscriptRunner runner;

    public ShellHosts(String... names) {
        runner = new ShellTranscriptRunner(List.of(names));
    }

    public void startProvider(String host) {
        MarkdownCommandParser.startProvider(host).forEach(runner::run);
    }

    /** Attaches a host to its own LAN 192.168.7.0/24, in which 192.168.7.9 and 203.0.113.10 respond. */
    public void addLan(String host) {
        runner.run(MarkdownCommandParser.addLan(host));
    }

    /** Writes a workload's JWT to a file, and its issuer's keys to {@code jwks.json}. */
    public void writeJwt(String host, String file, String issuer, String audience, String subject) {
        runner.run(MarkdownCommandParser.writeJwt(String.join(" ", host, file, issuer, audience, subject)));
    }

    /** Runs a command that must succeed, and returns its output. A manager or agent keeps running. */
    public String run(String line) {
        return run(line, true);
    }

    /** Runs a command that must fail, and returns its output. */
    public String fail(String line) {
        return run(line, false);
    }

    private String run(String line, boolean succeeds) {
        ShellTranscriptRunner.StepResult result = runner.run(Entry.of(line, "?"));
        String output = String.join("\n", result.lines());
        assertEquals(succeeds, result.status() == 0, line + "\n" + output);
        return output;
    }

    /** Repeats a command until it succeeds. */
    public void until(String line) {
        runner.run(new Setup(Entry.of(line), true));
    }

    public void crash(String host) {
        runner.crash(host);
    }

    @Override
    public void close() {
        runner.close();
    }
}
