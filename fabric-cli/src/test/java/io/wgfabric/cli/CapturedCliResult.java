package io.wgfabric.cli;

import java.io.PrintWriter;
import java.io.StringWriter;
import picocli.CommandLine;

/** The exit code and output of a CLI command executed in this process. */
public record CapturedCliResult(int exitCode, String out, String err) {

    public static CapturedCliResult execute(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine commandLine = FabricCommand.commandLine();
        commandLine.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        int exitCode = commandLine.execute(arguments);
        return new CapturedCliResult(exitCode, out.toString(), err.toString());
    }
}
