package io.wgfabric.api.internal.remedy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Remedy;
import io.wgfabric.api.internal.MessageCode;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MessageRemediesTest {
    @Test
    void noMessageNamesACommandOrOption() {
        assertEquals(
                List.of(),
                Stream.of(MessageCode.values())
                        .flatMap(code -> MessageCode.templateOf(code.code()).stream())
                        .filter(Pattern.compile("\\bfabric [a-z]|--[a-z]").asPredicate())
                        .toList());
    }

    @Test
    void messageThatEndsWithAnotherHasItsRemedy() {
        Message message = MessageCode.POOL_IN_USE.with(
                "10.0.0.0/24", MessageCode.POOL_USED_BY_RESERVATION.with("10.0.0.5", "10.0.0.5"));

        assertEquals("cannot remove pool 10.0.0.0/24: address 10.0.0.5 is reserved; release it", message.toString());
        assertEquals(new Remedy("release-address", Map.of("address", "10.0.0.5")), MessageRemedies.of(message));
    }

    /** The arguments are those that release 0.2.0 has stored. */
    @Test
    void replacementOfATokenKeepsItsTenant() {
        Message revoked =
                MessageCode.TOKEN_REVOKED.with("t-1", MessageCode.SUFFIX_ASK_FOR_TOKEN.with("peer --tenant acme"));

        assertEquals("token t-1 was revoked; ask for a new one", revoked.toString());
        assertEquals(new Remedy("create-token", Map.of("role", "peer", "tenant", "acme")), MessageRemedies.of(revoked));
        assertEquals(
                new Remedy("create-token", Map.of("role", "peer", "name", "db", "tenant", "acme")),
                MessageRemedies.of(MessageCode.HINT_ASK_FOR_NAMED_TOKEN.with("peer", "db --tenant acme")));
        assertEquals(
                new Remedy("create-token", Map.of("role", "manager")),
                MessageRemedies.of(MessageCode.SUFFIX_ASK_FOR_TOKEN.with("manager")));
    }

    @Test
    void toleratesMessagesOfOtherReleases() {
        assertNull(MessageRemedies.of(new Message("link-flapped", List.of(MessageCode.NODE_NOT_FOUND.with("a")))));
        assertEquals(
                new Remedy("set-hub", Map.of()), MessageRemedies.of(MessageCode.ROUTE_IS_POOL.with("10.0.0.0/24")));
        assertEquals(new Remedy("create-token", Map.of()), MessageRemedies.of(MessageCode.SUFFIX_ASK_FOR_TOKEN.with()));
    }
}
