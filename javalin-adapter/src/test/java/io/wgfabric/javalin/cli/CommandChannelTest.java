package io.wgfabric.javalin.cli;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.wire.BuildVersion;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

class CommandChannelTest {
    /** Defines a class without a location, as Java 25 does from an archive of classes whose jars were moved. */
    private static final class Moved extends ClassLoader {
        Moved() {
            super(CommandChannel.class.getClassLoader());
        }

        Class<?> define(Class<?> original) throws IOException {
            try (InputStream file = requireNonNull(original.getResourceAsStream(original.getSimpleName() + ".class"))) {
                byte[] bytes = file.readAllBytes();
                return defineClass(original.getName(), bytes, 0, bytes.length);
            }
        }
    }

    @Test
    void buildThatWasMovedIsKnownByItsVersion() throws Exception {
        Method build = new Moved().define(CommandChannel.class).getDeclaredMethod("build");
        build.setAccessible(true);

        assertEquals(BuildVersion.text(), build.invoke(null));
    }
}
