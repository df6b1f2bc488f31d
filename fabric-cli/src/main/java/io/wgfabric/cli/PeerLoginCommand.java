package io.wgfabric.cli;

import io.wgfabric.agent.internal.AgentState;
import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.agent.internal.membership.NodeClientFactory;
import io.wgfabric.agent.internal.system.OperatingSystem;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.cli.support.LocalNodeOptions;
import io.wgfabric.cli.support.ManagerAddressOption;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.EnrollmentClient;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.wire.EnrollmentMessages.NodeSignIn;
import io.wgfabric.protocol.internal.wire.EnrollmentMessages.NodeSignInRequest;
import io.wgfabric.protocol.internal.wire.EnrollmentMessages.NodeSignInResult;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code fabric peer login}. */
@Command(
        name = "login",
        description =
                "Sign in again to renew the access of a node that joined with --login, before or after it expires."
                        + " Open connections continue.",
        footer = "  fabric peer login")
final class PeerLoginCommand implements Callable<Integer> {
    private static final int MAX_REFRESHES = 10;
    private static final Duration REFRESH_INTERVAL = Duration.ofMillis(500);

    @Mixin
    private LocalNodeOptions nodeOptions = new LocalNodeOptions();

    @Mixin
    private ManagerAddressOption managerOption = new ManagerAddressOption();

    @Override
    public Integer call() throws IOException {
        LocalNodeStore store = nodeOptions.agentStore();
        IdentityStore.Identity identity = store.identity();
        NodeSignInResult result = signIn(
                NodeClientFactory.enrollment(store).preferring(managerOption.addressStrings()),
                identity.name(),
                identity.node(),
                nodeOptions);
        var agent = new AgentApiClient(store);
        if (!agent.isRunning()) {
            nodeOptions.println("The agent is not running; start it with 'fabric peer run'.");
        } else if (!refresh(agent, Objects.requireNonNull(result.expires()))) {
            nodeOptions.println("The agent has not confirmed the renewal yet; check 'fabric peer status'.");
        }
        return 0;
    }

    /** Returns whether the agent has learned of the renewal. Its manager may lag behind the one that has reported it. */
    private static boolean refresh(AgentApiClient agent, Instant expires) throws IOException {
        for (int i = 0; i < MAX_REFRESHES; i++) {
            agent.reloadSettings();
            ControlPlaneClient.sleep(REFRESH_INTERVAL);
            AgentState state = agent.state();
            if (state.exclusion() == null
                    && (state.signIn() == null || !state.signIn().expires().isBefore(expires))) {
                return true;
            }
        }
        return false;
    }

    /** Asks the user to approve a node, whose ID is null if it is new, and waits for that. */
    static NodeSignInResult signIn(
            EnrollmentClient client, NodeName name, @Nullable NodeId node, LocalNodeOptions console)
            throws IOException {
        NodeSignInResult result = client.signIn(
                new NodeSignInRequest(name, OperatingSystem.NAME, node),
                signIn -> console.println(prompt(name, signIn)),
                console::progress);
        console.println("Signed in as " + result.owner() + ". This node's access expires at "
                + Objects.requireNonNull(result.expires()).truncatedTo(ChronoUnit.SECONDS) + ".");
        return result;
    }

    private static String prompt(NodeName name, NodeSignIn signIn) {
        String deviceFlow = signIn.verificationUri() == null
                ? ""
                : "Or open " + signIn.verificationUri() + " and enter the code " + signIn.userCode() + ".\n";
        return "To approve " + name + ", open this link and sign in:\n\n    " + signIn.link()
                + "\n\nCheck that the page shows the confirmation code " + signIn.confirmationCode() + ".\n"
                + deviceFlow + "Waiting for sign-in.";
    }
}
