package io.wgfabric.manager.internal.rest.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class ProblemDetailsTest {
    @Test
    void failedDiskAndShutdownMakeTheClientRetry() {
        var disk = new IOException("/var/lib/fabric/sealing.key: Read-only file system");

        for (Exception failure : List.of(disk, new UncheckedIOException(disk), new RejectedExecutionException())) {
            ProblemDetails problem = ProblemDetails.of(new CompletionException(failure));

            assertEquals(503, problem.status());
            assertEquals("outcome-unknown", problem.slug());
            assertFalse(problem.detail().contains("sealing.key"), problem.detail());
        }
    }

    @Test
    void programmingErrorIsAnInternalError() {
        assertEquals(500, ProblemDetails.of(new IllegalStateException()).status());
    }
}
