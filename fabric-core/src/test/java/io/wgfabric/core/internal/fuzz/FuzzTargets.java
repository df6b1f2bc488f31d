package io.wgfabric.core.internal.fuzz;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.core.internal.cluster.BackupException;
import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.machine.CommandCodec;
import io.wgfabric.core.internal.machine.FabricStateMachine;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.managers.ManagerCommands.RecoverCluster;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.UpdateNode;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.ClusterStateFixtures;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.GoldenSnapshotFixtures;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CaCertificate;
import io.wgfabric.protocol.internal.crypto.CaPin;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.JoinTokenCodec;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapDelta;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.NetmapWithDigest;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;

/** Defines a fuzz target for every parser of untrusted input in this module. */
final class FuzzTargets {
    private static final Path GOLDEN = Path.of("src/test/resources/golden");

    private final FuzzCorpus corpus = FuzzCorpus.read();
    private final X509Certificate ca = Certificates.decode(corpus.caCertificate());
    private final FabricState state = state();

    static List<FuzzTarget> all() {
        FuzzTargets targets = new FuzzTargets();
        FuzzMutation bytes = new ByteFuzzMutation().repeated();
        FuzzMutation json = FuzzMutation.oneOf(new JsonFuzzMutation(), new JsonFuzzMutation(), new ByteFuzzMutation())
                .repeated();
        FuzzMutation der = FuzzMutation.oneOf(new DerFuzzMutation(), new DerFuzzMutation(), new ByteFuzzMutation())
                .repeated();
        FuzzMutation jose = FuzzMutation.oneOf(new JwsFuzzMutation(), new JwsFuzzMutation(), new ByteFuzzMutation())
                .repeated();
        FuzzCorpus corpus = targets.corpus;
        return List.of(
                new FuzzTarget("token", List.of(corpus.token().toArray()), jose, targets.tokenParser()),
                new FuzzTarget("request", List.of(corpus.request().toArray()), der, FuzzTargets::acceptsCsr),
                new FuzzTarget(
                        "certificate",
                        List.of(
                                corpus.certificate().toArray(),
                                corpus.signerCertificate().toArray(),
                                corpus.caCertificate().toArray()),
                        der,
                        targets::acceptsCertificate),
                new FuzzTarget("netmap", List.of(corpus.netmap().toArray()), jose, targets.netmapParser()),
                new FuzzTarget("delta", List.of(corpus.delta().toArray()), json, targets.deltaParser()),
                new FuzzTarget("wire", targets.wire(), json, targets::wire),
                new FuzzTarget("envelope", targets.envelopes(), json, targets::acceptsEnvelope),
                new FuzzTarget("outcome", golden("outcome"), json, FuzzTargets::acceptsOutcome),
                new FuzzTarget("snapshot", snapshots(), json, FuzzTargets::acceptsSnapshot),
                new FuzzTarget("backup", List.of(backup()), bytes, targets.backupParser()),
                new FuzzTarget("text", texts(), bytes, FuzzTargets::acceptsText));
    }

    /** Returns a sample cluster state with managers, peers, tokens, a key rotation and a quarantined node. */
    static FabricState state() {
        return populatedCluster().state;
    }

    /** Returns a later version of the sample cluster state. One node has left quarantine and another was removed. */
    static FabricState laterState() {
        TestStateMachine commands = populatedCluster();
        commands.commit(new ReleaseNode(NodeId.of(4)));
        commands.commit(new RemoveNode(NodeId.of(2), "gone"));
        return commands.state;
    }

    private static TestStateMachine populatedCluster() {
        TestStateMachine commands = TestStateMachine.bootstrapped("10.0.0.0/24", "fd00::/64");
        TokenId peers = commands.token(1, NodeRole.PEER, 0);
        TokenId managers = commands.token(2, NodeRole.MGMT, 3);
        commands.join(managers, 1, NodeRole.MGMT).orThrow();
        commands.join(managers, 2, NodeRole.MGMT).orThrow();
        commands.join(peers, 3).orThrow();
        commands.join(peers, 4).orThrow();
        commands.commit(new RotateNodeKey(NodeId.of(3)));
        commands.commit(new QuarantineNode(NodeId.of(4), "lost"));
        return commands;
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] utf8) {
        return new String(utf8, StandardCharsets.UTF_8);
    }

    private static Netmap netmapOf(FabricState state) {
        return Netmap.of(OfflineStateLoader.viewOf(state)).orElseThrow();
    }

    private static List<byte[]> golden(String directory) {
        try (Stream<Path> files = Files.list(GOLDEN.resolve(directory))) {
            List<byte[]> contents = new ArrayList<>();
            for (Path file : files.sorted().toList()) {
                contents.add(Files.readAllBytes(file));
            }
            return contents;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the fuzz target for join token parsing. A token that verifies must have the original claims. */
    private FuzzTarget.InputParser tokenParser() {
        JoinTokenCodec tokens = new JoinTokenCodec(
                FuzzCorpus.CLUSTER,
                KeyPairs.generateEd25519().getPrivate(),
                KeyPairs.decodePublic("Ed25519", corpus.tokenKey().toArray()));
        JoinToken original = JoinToken.parseUnverified(text(corpus.token().toArray()));
        return input -> {
            String text = text(input);
            try {
                JoinToken.parseUnverified(text);
            } catch (CryptoException e) {
                assertEquals(1, String.valueOf(e.getMessage()).lines().count());
            }
            if (tokens.verify(text) instanceof JoinTokenCodec.Verification.Valid valid) {
                assertEquals(original, valid.token());
                return true;
            }
            return false;
        };
    }

    private static boolean acceptsCsr(byte[] input) {
        try {
            CertificateAuthority.verifyCsr(Bytes.of(input));
            return true;
        } catch (CryptoException e) {
            return false;
        }
    }

    /**
     * Parses a fuzzed certificate and returns whether it is accepted. One that is trusted must have the original signed
     * content. The surrounding DER may differ, for example in the signature's unused-bit count, which the JDK ignores.
     */
    private boolean acceptsCertificate(byte[] input) {
        X509Certificate certificate;
        try {
            certificate = Certificates.decode(Bytes.of(input));
        } catch (CryptoException e) {
            return false;
        }
        Optional<NodeIdentity> identity = NodeIdentity.of(certificate);
        boolean signer = CertificateAuthority.netmapSignerGeneration(certificate, FuzzCorpus.CLUSTER)
                .isPresent();
        var unused = CaPin.of(certificate);
        ClusterTrustManager trust = new ClusterTrustManager(ca, FuzzCorpus.CLUSTER, any -> true, () -> FuzzCorpus.TIME);
        try {
            trust.checkClientTrusted(new X509Certificate[] {certificate}, "UNKNOWN");
            assertArrayEquals(
                    Certificates.decode(corpus.certificate()).getTBSCertificate(), certificate.getTBSCertificate());
        } catch (CertificateException e) {
            return signer || identity.isPresent() || certificate.getBasicConstraints() >= 0;
        }
        return true;
    }

    private FuzzTarget.InputParser netmapParser() {
        NetmapVerifier verifier =
                new NetmapVerifier(FuzzCorpus.CLUSTER, () -> TrustBundle.of(ca), () -> FuzzCorpus.TIME);
        Netmap original = verifier.verify(text(corpus.netmap().toArray()));
        return input -> {
            try {
                assertEquals(original, verifier.verify(text(input)));
                return true;
            } catch (CryptoException e) {
                return false;
            }
        };
    }

    /** Returns the netmap delta parser. A delta that verifies must produce the same netmap as the original. */
    private FuzzTarget.InputParser deltaParser() {
        NetmapVerifier verifier =
                new NetmapVerifier(FuzzCorpus.CLUSTER, () -> TrustBundle.of(ca), () -> FuzzCorpus.TIME);
        String base = text(corpus.netmap().toArray());
        VerifiedNetmap current = verifier.verify(SignedNetmap.of(base), 1);
        Netmap next = netmapOf(laterState());
        return input -> {
            String line = text(input);
            var unused = new SignedNetmap(base, List.of(line)).unverifiedVersion();
            try {
                assertEquals(next, verifier.applyDelta(current, line, 1).netmap());
                return true;
            } catch (CryptoException e) {
                return false;
            }
        };
    }

    private List<byte[]> wire() {
        JoinRequest request = new JoinRequest(
                new RequestId("r1"),
                text(corpus.token().toArray()),
                NodeRole.PEER,
                new NodeName("peer-1"),
                TestStateMachine.keys(7),
                new NodeEndpoints(List.of(Address.parse("192.0.2.1"), Address.parse("fd00::1")), 51820, 51821),
                null,
                corpus.request(),
                FeatureLevels.LATEST);
        JoinResponse response = new JoinResponse(
                FuzzCorpus.CLUSTER,
                JoinResponse.RegisteredNode.of(state.find(NodeId.of(3)).orElseThrow()),
                corpus.certificate(),
                List.of(new CaCertificate(2, corpus.caCertificate(), corpus.caCertificate())),
                "netmap",
                null,
                Bytes.of(new byte[32]),
                List.of("m1:7800"));
        Heartbeat heartbeat = Heartbeat.builder(1, new Revision(5), new Revision(4), "1.0", "kernel")
                .peers(3)
                .traffic(new TrafficStats(1L, 2L, 3, 4))
                .caGeneration(2)
                .digest(Bytes.of(new byte[32]))
                .rejectedNetmaps(1L)
                .pendingHandshakes(List.of(NodeId.of(3)))
                .tunnels(List.of(
                        TunnelStatus.direct(NodeId.of(3), 12L), TunnelStatus.viaHub(NodeId.of(4), NodeId.of(3))))
                .build();
        Netmap netmap = netmapOf(state);
        List<byte[]> wire = new ArrayList<>();
        NetmapDelta delta =
                NetmapDelta.between(NetmapWithDigest.of(netmap), NetmapWithDigest.of(netmapOf(laterState())));
        for (Object value : List.of(request, response, heartbeat, netmap, delta)) {
            wire.add(Json.mapper().writeValueAsBytes(value));
        }
        return wire;
    }

    private boolean wire(byte[] input) {
        boolean accepted = false;
        NetmapWithDigest before = NetmapWithDigest.of(netmapOf(state));
        for (Class<?> type :
                List.of(JoinRequest.class, JoinResponse.class, Heartbeat.class, Netmap.class, NetmapDelta.class)) {
            try {
                Object value = Json.mapper().readValue(input, type);
                accepted |= value != null;
                if (value instanceof NetmapDelta delta) {
                    // A node applies any delta that a manager has signed, even a nonsensical one.
                    var unused = before.apply(delta);
                }
            } catch (JacksonException e) {
                // This is the documented exception for invalid input.
            }
        }
        return accepted;
    }

    /** Returns encoded Raft commands as fuzzing seeds, from the golden files and from hand-written examples. */
    private List<byte[]> envelopes() {
        List<byte[]> envelopes = golden("command");
        NodeEndpoints endpoints = new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821);
        List<Command> commands = List.of(
                new TestStateMachine().createToken(7, NodeRole.PEER, 1),
                new TestStateMachine().createTokenWithAddress(8, Address.parse("10.0.0.77")),
                new RevokeToken(TokenId.of(1), true),
                TestStateMachine.joinNode(TokenId.of(1), 9, NodeRole.PEER),
                TestStateMachine.joinNode(TokenId.of(2), 10, NodeRole.MGMT),
                new UpdateNode(NodeId.of(3), endpoints, null),
                new RemoveNode(NodeId.of(2), "gone"),
                new QuarantineNode(NodeId.of(3), "lost"),
                new ReleaseNode(NodeId.of(4)),
                new RotateNodeKey(NodeId.of(1)),
                new PublishKey(NodeId.of(3), InterfaceSlot.SPARE, TestStateMachine.key(77)),
                new RecordRejection("join", ProblemType.TOKEN_MALFORMED, 3),
                new RecoverCluster(2, NodeId.of(1), "two disks died"));
        for (Command command : commands) {
            boolean join = command instanceof JoinNode;
            Actor actor =
                    join ? new Actor(Actor.Kind.TOKEN, TokenId.of(1).text(), "192.0.2.1") : TestStateMachine.SYSTEM;
            envelopes.add(CommandCodec.encode(
                    TestStateMachine.envelope(TestStateMachine.START, actor, new RequestId("fuzz"), command)));
        }
        return envelopes;
    }

    /**
     * Feeds fuzzed input to the Raft command decoder. A decoded command is applied to the state machine. A rejection
     * may change only the audit log and the request table.
     */
    private boolean acceptsEnvelope(byte[] input) {
        CommandEnvelope envelope;
        try {
            envelope = CommandCodec.decode(input);
        } catch (CodecException e) {
            return false;
        }
        ApplyResult result = FabricStateMachine.apply(state, envelope, CommandCodec.fingerprint(envelope));
        assertEquals(result.outcome(), StateCodec.decodeOutcome(StateCodec.encode(result.outcome())));
        FabricState after = result.state();
        if (result.outcome() instanceof CommandOutcome.Rejected) {
            assertEquals(state, ClusterStateFixtures.withoutBookkeeping(after, state));
            assertSame(state.nodes(), after.nodes());
            return false;
        }
        byte[] snapshot = StateCodec.encode(after);
        assertArrayEquals(snapshot, StateCodec.encode(StateCodec.decodeState(snapshot)));
        return true;
    }

    private static boolean acceptsOutcome(byte[] input) {
        try {
            StateCodec.encode(StateCodec.decodeOutcome(input));
            return true;
        } catch (CodecException e) {
            return false;
        }
    }

    private static List<byte[]> snapshots() {
        return List.of(
                StateCodec.encode(GoldenSnapshotFixtures.baseState()),
                StateCodec.encode(GoldenSnapshotFixtures.withRotatedSealingKey()),
                StateCodec.encode(state()));
    }

    private static boolean acceptsSnapshot(byte[] input) {
        try {
            StateCodec.decodeState(input);
            return true;
        } catch (CodecException e) {
            return false;
        }
    }

    private static SecretCipher sealer() {
        byte[] key = new byte[SecretCipher.KEY_BYTES];
        Arrays.fill(key, (byte) 0x33);
        return new SecretCipher(key);
    }

    private static byte[] backup() {
        return Backup.seal(state(), sealer(), FuzzCorpus.TIME);
    }

    private FuzzTarget.InputParser backupParser() {
        SecretCipher sealer = sealer();
        return input -> {
            try {
                assertEquals(state, Backup.parse(input).open(sealer).state());
                return true;
            } catch (BackupException e) {
                return false;
            }
        };
    }

    private static List<byte[]> texts() {
        return List.of(
                utf8("10.0.0.1"),
                utf8("fd00::1:0:ffff"),
                utf8("::ffff:192.0.2.1"),
                utf8("10.0.0.0/8"),
                utf8("fd00::/64"),
                utf8("[fd00::1]:51820"),
                utf8("192.0.2.1:51820"),
                utf8(TestStateMachine.key(5).toString()),
                utf8(NodeId.of(77).text()),
                utf8(TokenId.of(77).text()),
                utf8("peer"),
                utf8("node-1"),
                utf8("wgfop.o-0000000000007." + "A".repeat(43)));
    }

    /** Returns whether any parser of short strings, such as addresses, IDs and credentials, accepts the input. */
    private static boolean acceptsText(byte[] input) {
        String text = text(input);
        boolean accepted = OperatorCredential.parse(text).isPresent();
        List<Function<String, Object>> parsers = List.of(
                Address::parse,
                Prefix::parse,
                Endpoint::parse,
                PublicKey::parse,
                ClusterId::parse,
                NodeId::parse,
                TokenId::parse,
                RequestId::parse,
                NodeName::parse,
                TunnelStatus::parse,
                NodeRole::parse);
        for (Function<String, Object> parser : parsers) {
            try {
                accepted |= parser.apply(text) != null;
            } catch (IllegalArgumentException e) {
                // This is the documented exception for invalid input.
            }
        }
        return accepted;
    }
}
