package io.wgfabric.cli;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.protocol.internal.BuildVersion;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

class BuildIdTest {
    /**
     * A class loader whose classes have no code source location. Java 25 loads classes this way from a CDS archive
     * whose JARs were moved.
     */
    private static final class LocationlessClassLoader extends ClassLoader {
        LocationlessClassLoader() {
            super(FabricMain.class.getClassLoader());
        }

        Class<?> define(Class<?> original) throws IOException {
            try (InputStream file = requireNonNull(original.getResourceAsStream(original.getSimpleName() + ".class"))) {
                byte[] bytes = file.readAllBytes();
                return defineClass(original.getName(), bytes, 0, bytes.length);
            }
        }
    }

    @Test
    void buildIdFallsBackToVersionWithoutCodeLocation() throws Exception {
        Method buildId = new LocationlessClassLoader().define(FabricMain.class).getDeclaredMethod("buildId");
        buildId.setAccessible(true);

        assertEquals(BuildVersion.text(), buildId.invoke(null));
    }
}
