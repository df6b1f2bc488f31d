package io.wgfabric.core.internal.policy;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.RequestExecutor;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Tests an access policy against the current nodes, and stores it in the replicated state. */
public final class PolicyStore {
    private final FabricStateReplica fabric;
    private final RequestExecutor requests;

    public PolicyStore(FabricStateReplica fabric, RequestExecutor requests) {
        this.fabric = fabric;
        this.requests = requests;
    }

    public CompletionStage<Integer> remove(Actor actor, RequestId request, @Nullable String ifMatch) {
        Objects.requireNonNull(actor, "actor");
        Objects.requireNonNull(request, "request");
        var command = new SetPolicy(null, ifMatch, null);
        return requests.execute(() -> testAndSubmit(fabric, actor, request, command, UnaryOperator.identity()));
    }

    /**
     * Submits a policy if it is valid and breaks none of its tests, and returns the number of the new version.
     *
     * @param locate adds the position in the policy's file to the message of a failed test
     */
    public static CompletionStage<Integer> testAndSubmit(
            FabricStateReplica fabric,
            Actor actor,
            RequestId request,
            SetPolicy command,
            UnaryOperator<String> locate) {
        if (command.policy() != null) {
            requirePassingTests(command.policy(), fabric.view(), locate);
        }
        return fabric.submit(actor, request, command).thenApplyAsync(PolicyStore::version, fabric.workers());
    }

    private static void requirePassingTests(AccessPolicy policy, FabricStateView view, UnaryOperator<String> locate) {
        policy.inputError().ifPresent(error -> {
            throw RequestExecutor.rejection(ProblemType.INVALID, error.toString());
        });
        AccessPolicy active = view.cluster().flatMap(Cluster::effectivePolicy).orElse(null);
        List<String> failures = PolicyEvaluator.of(policy, view).runTests(active).failures().stream()
                .map(locate)
                .toList();
        if (!failures.isEmpty()) {
            throw RequestExecutor.rejection(
                    ProblemType.INVALID,
                    "access policy failed its tests and was not applied: " + String.join("; ", failures));
        }
    }

    private static int version(CommandOutcome outcome) {
        return outcome.orThrow().events().stream()
                .filter(Event.PolicySet.class::isInstance)
                .map(event -> ((Event.PolicySet) event).number())
                .findFirst()
                .orElseThrow();
    }
}
