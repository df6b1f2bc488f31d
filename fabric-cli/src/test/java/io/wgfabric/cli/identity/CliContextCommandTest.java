package io.wgfabric.cli.identity;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

@ResourceLock(Resources.SYSTEM_PROPERTIES)
class CliContextCommandTest {
    private static final String HOME_PROPERTY = "fabric.home";

    @TempDir
    private static Path root;

    @TempDir
    private Path home;

    private static TestCluster clusters;

    private static ManagerServer berlinManager;

    private static ManagerServer parisManager;

    @BeforeAll
    static void start() throws Exception {
        clusters = new TestCluster(root);
        berlinManager = clusters.init("b1");
        parisManager = clusters.init("p1");
    }

    @AfterAll
    static void stop() {
        clusters.close();
    }

    @BeforeEach
    void setHome() {
        System.setProperty(HOME_PROPERTY, home.resolve("fabric").toString());
    }

    @AfterEach
    void clearHome() {
        System.clearProperty(HOME_PROPERTY);
    }

    private static String credentialFile(String manager) {
        return root.resolve(manager).resolve("operator.json").toString();
    }

    private static CapturedCliResult runSuccessfully(String... arguments) {
        CapturedCliResult result = CapturedCliResult.execute(arguments);
        assertExitCode(0, result);
        return result;
    }

    private static String respondingManagerId(String... extraArguments) {
        String[] arguments = CapturedCliResult.concat(new String[] {"status", "-o", "json"}, extraArguments);
        return runSuccessfully(arguments).json().at("/manager/id").asString();
    }

    @Test
    void addsContextFromStandardInput() throws Exception {
        Path credential = Path.of(credentialFile("p1"));
        assertExitCode(0, CapturedCliResult.executeWithInput(credential, "context", "add", "paris", "-f", "-"));
        assertEquals(parisManager.self().id().text(), respondingManagerId());
    }

    @Test
    void commandsTargetCurrentContext() {
        runSuccessfully("context", "add", "berlin", "--file", credentialFile("b1"));
        assertTrue(runSuccessfully("context", "add", "paris", "--file", credentialFile("p1"))
                .out()
                .contains("fabric context use paris"));

        assertEquals(berlinManager.self().id().text(), respondingManagerId());
        runSuccessfully("context", "use", "paris");
        assertEquals(parisManager.self().id().text(), respondingManagerId());
        assertTrue(
                runSuccessfully("context", "list").out().contains("*         paris"),
                runSuccessfully("context", "list").out());
    }

    @Test
    void explicitOptionOverridesCurrentContext() {
        runSuccessfully("context", "add", "paris", "--file", credentialFile("p1"));
        runSuccessfully("context", "add", "berlin", "--file", credentialFile("b1"));

        assertEquals(berlinManager.self().id().text(), respondingManagerId("--context", credentialFile("b1")));
        assertEquals(berlinManager.self().id().text(), respondingManagerId("--context", "berlin"));
        assertEquals(
                berlinManager.self().id().text(),
                respondingManagerId("--data", root.resolve("b1").toString()));
        assertEquals(parisManager.self().id().text(), respondingManagerId());
    }

    @Test
    void storesCredentialsWithOwnerOnlyPermissions() throws Exception {
        runSuccessfully("context", "add", "berlin", "--file", credentialFile("b1"));

        Path stored = home.resolve("fabric/contexts/berlin.json");
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(stored)));
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(stored.getParent())));
        assertFalse(
                runSuccessfully("context", "list", "-o", "json").out().contains("wgfop."),
                "the list must not contain credentials");
    }

    @Test
    void replacesAddressesOfLostManagers() throws Exception {
        Path outdated = Files.copy(Path.of(credentialFile("b1")), root.resolve("outdated.json"));
        OperatorCredentialFile.update(outdated, file -> file.withManagers(List.of("127.0.0.1:1")));
        String address = berlinManager.settings().apiAddress().toString();

        runSuccessfully("context", "add", "berlin", "--file", outdated.toString(), "--manager", address);

        assertEquals(berlinManager.self().id().text(), respondingManagerId());
    }

    @Test
    void removeDeletesContext() {
        runSuccessfully("context", "add", "berlin", "--file", credentialFile("b1"));

        runSuccessfully("context", "remove", "berlin");

        assertFalse(Files.exists(home.resolve("fabric/contexts/berlin.json")));
        assertEquals("[ ]\n", runSuccessfully("context", "list", "-o", "json").out());
        assertExitCode(1, CapturedCliResult.execute("context", "use", "berlin"));
    }

    @Test
    void errorsSuggestNextStep() throws Exception {
        runSuccessfully("context", "add", "berlin", "--file", credentialFile("b1"));

        assertError("'fabric context remove berlin'", "context", "add", "berlin", "--file", credentialFile("p1"));
        assertExitCode(2, CapturedCliResult.execute("context", "add", "../up", "--file", credentialFile("b1")));
        Path corrupt = Files.writeString(home.resolve("corrupt.json"), "{");
        assertError("is not a valid operator credential file", "context", "add", "x", "--file", corrupt.toString());
        assertError("not found; see 'fabric context list'", "context", "use", "nowhere");
    }

    private static void assertError(String text, String... arguments) {
        String err = CapturedCliResult.execute(arguments).err();
        assertTrue(err.contains(text), err);
    }
}
