package io.wgfabric.cli.nativeimage;

import io.wgfabric.cli.FabricMain;
import io.wgfabric.cli.RootCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.graalvm.nativeimage.ProcessProperties;
import org.graalvm.nativeimage.VMRuntime;
import org.graalvm.nativeimage.c.function.CFunction;

/** The entry point of the native executable. It does what the launcher script does for the JVM. */
public final class NativeMain {
    private static final int STANDARD_INPUT = 0;
    private static final int STANDARD_OUTPUT = 1;

    /** Reduces the wakeups of an idle node, and turns off Netty's diagnostics. */
    private static final Map<String, String> DEFAULT_PROPERTIES = Map.of(
            "jdk.internal.httpclient.selectorTimeout", "30000",
            "jdk.httpclient.keepalive.timeout.h2", "120",
            "io.netty.jfr.enabled", "false",
            "io.netty.leakDetection.level", "disabled",
            "sun.misc.unsafe.memory.access", "allow");

    private NativeMain() {}

    @CFunction
    private static native int isatty(int descriptor);

    public static void main(String[] arguments) throws IOException {
        List<String> command = List.of(arguments);
        if (command.equals(List.of(JsonEcho.OPTION))) {
            JsonEcho.run(System.in, System.out);
            return;
        }
        Path executable = Path.of(ProcessProperties.getExecutableName());
        if (RootCommand.isServerCommand(arguments)) {
            replaceProcess(findJvmLauncher(executable), command, Map.of("FABRIC_RUNTIME", "jvm"));
        }
        TokenArgument.extract(command)
                .ifPresent(found ->
                        replaceProcess(executable, found.otherArguments(), Map.of("FABRIC_TOKEN", found.token())));
        // Installs the signal handlers. Native Image leaves this to an executable that parses no runtime options.
        VMRuntime.initialize();
        setSystemProperties();
        FabricMain.main(arguments);
    }

    private static Path findJvmLauncher(Path executable) {
        Path launcher = executable.resolveSibling("fabric");
        if (launcher.equals(executable)
                || !Files.isExecutable(launcher)
                || !Files.isDirectory(executable.resolveSibling("lib"))) {
            fail("a manager runs on Java, and this installation has only the agent and the CLI;"
                    + " install the Debian package wgfabric, or the archive with Java 25 or newer");
        }
        return launcher;
    }

    /** Runs another program in place of this one, with additional environment variables. */
    private static void replaceProcess(Path program, List<String> arguments, Map<String, String> variables) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(arguments);
        Map<String, String> environment = new HashMap<>(System.getenv());
        environment.putAll(variables);
        try {
            ProcessProperties.exec(program, command.toArray(String[]::new), environment);
        } catch (RuntimeException e) {
            // The exception's message contains the environment, and thus the token.
            fail("cannot execute " + program + "; check its permissions");
        }
    }

    private static void setSystemProperties() {
        DEFAULT_PROPERTIES.forEach(System::setProperty);
        System.setProperty("fabric.terminal", Boolean.toString(isatty(STANDARD_OUTPUT) == 1));
        System.setProperty("fabric.terminal.in", Boolean.toString(isatty(STANDARD_INPUT) == 1));
        for (String option :
                System.getenv().getOrDefault("FABRIC_JAVA_OPTS", "").split("\\s+", -1)) {
            if (option.matches("-D[^=].*")) {
                String[] nameAndValue = option.substring(2).split("=", 2);
                System.setProperty(nameAndValue[0], nameAndValue.length == 1 ? "" : nameAndValue[1]);
            }
        }
    }

    @SuppressWarnings("SystemOut")
    private static void fail(String message) {
        System.err.println("fabric: " + message);
        System.exit(1);
    }
}
