package io.wgfabric.cli.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.AccessDeniedException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

final class ErrorMessageFormatterTest {
    @Test
    void givesTheReasonOfAFailedFileOperation() {
        var failure = new CompletionException(new AccessDeniedException("/var/lib/fabric"));
        assertEquals("/var/lib/fabric: Permission denied", ErrorMessageFormatter.oneLine(failure));
    }
}
