package io.wgfabric.core.internal.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.internal.state.DnsRecordType;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.nodes.NodeCommands.ApproveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which DNS records the cluster accepts. */
class DnsHandlerTest {
    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    private static Command add(String name, String target) {
        return new ChangeDns(null, List.of(new DnsRecord(new DnsName(name), target)), List.of());
    }

    private void assertRejects(ProblemType reason, Command command) {
        machine.assertRejects(reason, TestStateMachine.SYSTEM, command);
    }

    @ParameterizedTest
    @CsvSource({"*.apps, 192.0.2.1", "a.b, 192.0.2.1", "_a, 192.0.2.1", "ipp, 0 0 631 printer", "info, \"text\""})
    void acceptsEveryKindOfRecord(String name, String target) {
        machine.commit(add("printer", "192.0.2.9"));
        machine.commit(add(name, target));
    }

    @ParameterizedTest
    @CsvSource({
        "*, db",
        "a.*.b, db",
        "*a.b, db",
        "a..b, db",
        "a., db",
        "*.wgf-search, db",
        "a, 0 0 65536 db",
        "a, 0 80 db",
        "a, 0 0 80 example.org",
        "a, \"open",
        "a, \"a\"b\"",
        "a, \"a\tb\"",
        "a, \"a\\b\""
    })
    void rejectsMalformedRecord(String name, String target) {
        assertThrows(IllegalArgumentException.class, () -> add(name, target));
    }

    @Test
    void quotesText() {
        String text = "say \"hi\" \\ $1";
        assertEquals(
                List.of(text),
                DnsRecord.of(new DnsName("a"), DnsRecordType.TXT, text).strings());
    }

    @Test
    void serviceNeedsApprovedNodeAndProtectsItsName() {
        var token = machine.token(1, NodeRole.PEER, 0);
        Command service = add("_db._tcp", "0 0 5432 node1");
        assertRejects(ProblemType.NODE_UNKNOWN, service);
        machine.join(token, 1).orThrow();
        assertRejects(ProblemType.NODE_WRONG_STATE, service);
        machine.commit(new ApproveNode(NodeId.of(1)));
        machine.commit(new RenameNode(NodeId.of(1), new NodeName("node2")));
        machine.commit(add("_db._tcp", "0 0 5432 node2"));
        machine.commit(new RemoveNode(NodeId.of(1), "lost"));
        assertEquals(ProblemType.NOT_ALLOWED, TestStateMachine.reasonOf(machine.join(token, 2)));
    }

    @Test
    void limitsTotalLength() {
        String text = '"' + "x".repeat(994) + '"';
        IntStream.range(100, 228).forEach(n -> machine.commit(add("t" + n, text)));
        assertRejects(ProblemType.LIMIT_REACHED, add("one-more", "192.0.2.1"));
    }
}
