package io.wgfabric.cli.nativeimage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;

/**
 * Reads JSON values and writes them back. Missing reflection metadata shows only inside the executable, so its tests
 * compare this output with the JVM's.
 */
final class JsonEcho {
    static final String OPTION = "--echo-json";

    private JsonEcho() {}

    /** Prints one line for each line of input, which consists of a class name, a space and a JSON value. */
    static void run(InputStream in, PrintStream out) throws IOException {
        var lines = new BufferedReader(new InputStreamReader(in, UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            out.println(echo(line));
        }
    }

    static String echo(String line) {
        String[] typeAndValue = line.split(" ", 2);
        try {
            Object value = Json.read(typeAndValue[1].getBytes(UTF_8), Class.forName(typeAndValue[0]));
            return "ok " + new String(Json.write(value), UTF_8);
        } catch (ClassNotFoundException | RuntimeException | LinkageError e) {
            return "failed: " + e.toString().replace('\n', ' ');
        }
    }
}
