package io.wgfabric.peer.internal.netstack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HelperExecutableTest {
    @ParameterizedTest
    @CsvSource({
        "Linux, amd64, linux-amd64",
        "Linux, aarch64, linux-arm64",
        "Mac OS X, x86_64, darwin-amd64",
        "Mac OS X, aarch64, darwin-arm64",
        "Windows Server 2022, amd64, windows-amd64",
        "Windows 11, aarch64, windows-arm64"
    })
    void mapsJavaPlatformToClassifier(String os, String architecture, String classifier) throws IOException {
        assertEquals(classifier, HelperExecutable.platform(os, architecture));
    }

    @ParameterizedTest
    @CsvSource({"FreeBSD, amd64", "Linux, riscv64"})
    void rejectsUnsupportedPlatform(String os, String architecture) {
        var failure = assertThrows(IOException.class, () -> HelperExecutable.platform(os, architecture));

        assertEquals(
                "there is no network helper for " + os + " on " + architecture
                        + "; build it and set FABRIC_NETSTACK_HELPER",
                failure.getMessage());
    }

    @Test
    void namesTheDependencyOfAMissingHelper(@TempDir Path directory) {
        var failure = assertThrows(IOException.class, () -> HelperExecutable.extract("plan9-amd64", directory));

        assertEquals(
                "the network helper for plan9-amd64 is missing; add the dependency io.wgfabric:fabric-netstack"
                        + " with the classifier plan9-amd64, or build from source with Go and -Pall-platforms",
                failure.getMessage());
    }
}
