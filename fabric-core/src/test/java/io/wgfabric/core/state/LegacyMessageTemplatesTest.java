package io.wgfabric.core.state;

import static io.wgfabric.core.state.TestStateMachine.SYSTEM;
import static io.wgfabric.core.state.TestStateMachine.messageOf;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.wgfabric.api.Command;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.state.model.CommandEnvelope;
import java.io.IOException;
import java.io.InputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that messages keep their old wording until the cluster enables {@link FeatureLevels#REVISED_MESSAGES}. */
class LegacyMessageTemplatesTest {
    /**
     * Verifies that replaying commands yields the same state as in older versions. The digests were recorded with a
     * build that supported only feature level 9. Record them again only when the generated commands change, and only
     * with an unchanged state machine.
     */
    @ParameterizedTest
    @CsvSource({
        "1, 7655707a3a95612039cd223362a7c37b5b5def90f539280ef433c49ef95ed852",
        "2, 3c8c754fd78ce5e28cc2e3f07dcba670a3e851b54c5ea15a3acc85185a7f691e",
        "9, 9f30d370cf24787cc3821368516a7468b4fa7326276576eb1873649e892c540d"
    })
    void replayReproducesTheStateOfOlderVersions(int level, String digest) {
        TestStateMachine machine = new TestStateMachine();
        MalformedCommandTest.commands().skip(1).forEach(command -> machine.apply(SYSTEM, command));
        machine.apply(SYSTEM, TestStateMachine.bootstrap("10.0.0.0/26", "fd00::/64"));
        machine.apply(SYSTEM, new InternalCommand.RaiseLevel(level));
        Random random = new Random(level);
        for (int i = 0; i < 3_000; i++) {
            machine.now = machine.now.plusSeconds(random.nextInt(60));
            CommandEnvelope envelope = StateMachineDeterminismTest.randomEnvelope(random, machine, i);
            machine.apply(envelope.actor(), envelope.request(), envelope.command());
        }
        MalformedCommandTest.commands().forEach(command -> machine.apply(SYSTEM, command));

        assertEquals(digest, StateCodec.digest(machine.state).toString());
    }

    @Test
    void tableIsFrozen() {
        String legacyText = String.join(
                "\n",
                LegacyMessageTemplates.TEMPLATES.values().stream().sorted().toList());
        assertEquals(
                "ce1c13f35ec884f08efb82195d37125b2b8d9185fa2d68310c5f33db84432a6d",
                Bytes.sha256(legacyText.getBytes(ISO_8859_1)).toString());
        String currentText = String.join("\n", LegacyMessageTemplates.TEMPLATES.keySet());
        assertEquals(
                "b074496167ac9852a426a4a98f8179f30d63011f51d245a0c17d02dbf316e44f",
                Bytes.sha256(currentText.getBytes(ISO_8859_1)).toString());
    }

    @Test
    void everyEntryBelongsToATemplateInUseWithTheSameArguments() throws IOException {
        StringBuilder classFiles = new StringBuilder();
        for (JavaClass type : new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .importPackages("io.wgfabric.core.state", "io.wgfabric.api")) {
            try (InputStream in =
                    type.getSource().orElseThrow().getUri().toURL().openStream()) {
                classFiles.append(new String(in.readAllBytes(), ISO_8859_1));
            }
        }
        LegacyMessageTemplates.TEMPLATES.forEach((current, legacy) -> {
            // A string constant is the tag 1, a 16-bit length and the text (JVMS section 4.4.7).
            String constant = "\1" + (char) (current.length() >> 8) + (char) (current.length() & 0xff) + current;
            assertTrue(classFiles.indexOf(constant) >= 0, "no code uses this template: " + current);
            assertEquals(placeholders(legacy), placeholders(current), current);
        });
    }

    private static String placeholders(String template) {
        return template.replaceAll("(%.)|.", "$1");
    }

    @Test
    void wordingChangesWithTheFeatureLevelButRetriesKeepTheirOutcome() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
        machine.join(machine.token(1, NodeRole.PEER, 0), 1).orThrow();
        Command approval = new Command.ApproveNode(NodeId.of(1));
        machine.raiseLevel(FeatureLevels.REVISED_MESSAGES - 1);
        CommandOutcome before = machine.apply(SYSTEM, new RequestId("before"), approval);
        machine.raiseLevel(FeatureLevels.REVISED_MESSAGES);

        assertEquals("node node1 does not wait for approval", messageOf(before));
        assertEquals("node node1 is not pending approval", messageOf(machine.apply(SYSTEM, approval)));
        assertEquals(before, machine.apply(SYSTEM, new RequestId("before"), approval));
    }
}
