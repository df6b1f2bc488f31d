package io.wgfabric.api.internal.remedy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.Remedy;
import java.io.UncheckedIOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RemedyWordingTest {
    private final RemedyWording wording = (action, arguments) -> " with " + action.text();

    @Test
    void actionOfALaterReleaseAddsNothing() {
        assertEquals(
                "link is down; reset it", wording.word("link is down; reset it", new Remedy("reset-link", Map.of())));
    }

    @Test
    void remedyOfACauseContinuesOnlyItsOwnSentence() {
        var failure = new UncheckedIOException(
                new RemediableIOException("choose another", RemedyAction.SET_API_PORT.with(), null));

        assertEquals(
                "cannot start: choose another with set-api-port",
                wording.wordFailure("cannot start: choose another", failure));
        assertEquals("choose another; retrying", wording.wordFailure("choose another; retrying", failure));
        assertEquals(
                "choose another with set-api-port", wording.wordFailure("choose another with set-api-port", failure));
    }
}
