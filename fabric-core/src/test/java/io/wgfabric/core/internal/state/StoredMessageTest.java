package io.wgfabric.core.internal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.protocol.internal.codec.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;

/** Tests that the state holds message codes instead of text, so that a release can reword a message. */
class StoredMessageTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    @Test
    void snapshotContainsNoWording() {
        machine.join(machine.token(1, NodeRole.PEER, 1), 1).orThrow();
        machine.commit(new RevokeToken(TokenId.of(1), true));
        String rejection =
                TestStateMachine.messageOf(machine.apply(TestStateMachine.SYSTEM, new ReleaseNode(NodeId.of(9))));

        String snapshot = new String(StateCodec.encode(machine.state), StandardCharsets.UTF_8);

        assertTrue(rejection.endsWith("not found"), rejection);
        assertTrue(machine.node(1).status().cause().endsWith("was revoked"));
        assertFalse(snapshot.contains("not found") || snapshot.contains("was revoked"), snapshot);
    }

    @Test
    void removalReasonIsStoredAsItsCode() {
        machine.join(machine.token(1, NodeRole.PEER, 1), 1).orThrow();
        machine.commit(new RemoveNode(NodeId.of(1), MessageCode.EPHEMERAL_NODE_OFFLINE.with(60)));

        String snapshot = new String(StateCodec.encode(machine.state), StandardCharsets.UTF_8);

        assertTrue(snapshot.contains("[\"ephemeral-node-offline\",\"60\"]"), snapshot);
        assertFalse(snapshot.contains("offline for"), snapshot);
    }

    @Test
    void bothCodecsKeepNestedMessagesApartFromText() {
        Message message = MessageCode.POOL_IN_USE.with("[\"%s\"]", MessageCode.POOL_USED_BY_HUB.with("m1"));

        byte[] json = Json.write(message);

        assertEquals(message, Json.mapper().readValue(json, Message.class));
        assertEquals(message, Json.read(Json.mapper().writeValueAsBytes(message), Message.class));
        assertTrue(message.toString().startsWith("cannot remove pool [\"%s\"]: hub m1 "), message::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"[]", "[1]", "\"text\"", "[\"text\", 1]", "[\"text\", null]", "[\"text\", {}]", "[\"text\""})
    void rejectsMalformedMessage(String json) {
        assertThrows(JacksonException.class, () -> Json.read(json.getBytes(StandardCharsets.UTF_8), Message.class));
    }

    @Test
    void messageOfAnotherReleaseShowsItsCodeAndArguments() {
        assertEquals("link-flapped [web-1]", new Message("link-flapped", List.of("web-1")).toString());
        assertEquals("pools-overlap [a]", MessageCode.POOLS_OVERLAP.with("a").toString());
    }

    @Test
    void auditHashDistinguishesNestedMessageFromItsCode() {
        assertNotEquals(
                chainOf(Message.text("none")).lastHash(),
                chainOf(MessageCode.TEXT.with(MessageCode.NONE)).lastHash());
    }

    private AuditLogHashChain chainOf(Message message) {
        AuditEntry e = machine.state.auditEntries().iterator().next();
        return AuditLogHashChain.empty()
                .append(
                        1,
                        new AuditEntry(
                                0,
                                e.nodeLog(),
                                e.revision(),
                                e.time(),
                                e.actor(),
                                e.actorName(),
                                e.requestId(),
                                e.action(),
                                e.subject(),
                                e.subjectName(),
                                e.outcome(),
                                message,
                                e.changes(),
                                e.omittedValues(),
                                e.manager(),
                                e.hash()));
    }
}
