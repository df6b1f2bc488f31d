package io.wgfabric.manager.rest;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Address;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Event;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.PolicyVersion;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Selector;
import io.wgfabric.core.access.FlowEndpoint;
import io.wgfabric.core.access.PolicyEvaluator;
import io.wgfabric.core.wire.ApiResponses.PolicyExplanation;
import io.wgfabric.core.wire.ApiResponses.PolicyImpact;
import io.wgfabric.core.wire.ApiResponses.PolicyResponse;
import io.wgfabric.core.wire.ApiResponses.PolicyVersionInfo;
import io.wgfabric.core.wire.ApiResponses.PolicyVersionsResponse;
import io.wgfabric.core.wire.ApiResponses.UnfilteredNode;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes for the access policy. */
final class PolicyRoutes {

    /** The policy that has the same effect as none. */
    private static final AccessPolicy OPEN =
            new AccessPolicy(null, List.of(new AccessRule(List.of(Selector.ANY), List.of(Selector.ANY), null)), null);

    private final Core core;
    private final Answers answers;

    PolicyRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    private static List<PolicyVersion> versions(FabricView view) {
        return view.cluster().map(Cluster::policyVersions).orElse(List.of());
    }

    private static Optional<AccessPolicy> inForce(FabricView view) {
        return view.cluster().flatMap(Cluster::accessPolicy);
    }

    private static List<FlowEndpoint> nodes(FabricView view) {
        return view.nodes().stream()
                .filter(Node::isActive)
                .map(FlowEndpoint::of)
                .toList();
    }

    private Optional<String> unfiltered(Node node) {
        return core.presence()
                .last(Objects.requireNonNullElse(node.routing().gateway(), node.id()))
                .flatMap(sighting -> Optional.ofNullable(sighting.heartbeat().open()));
    }

    void show(Exchange exchange) {
        answers.laterRead(exchange, answers.newest(), read -> {
            List<PolicyVersion> versions = versions(read.view());
            PolicyVersion newest = versions.isEmpty() ? null : versions.get(versions.size() - 1);
            return new PolicyResponse(
                    newest == null ? null : newest.number(),
                    newest == null ? null : newest.since(),
                    newest == null ? null : who(read.view(), newest),
                    newest == null ? null : newest.policy(),
                    newest == null || newest.policy() == null
                            ? List.of()
                            : read.view().nodes().stream()
                                    .flatMap(node ->
                                            unfiltered(node).stream().map(why -> new UnfilteredNode(node.name(), why)))
                                    .toList(),
                    read.staleMark());
        });
    }

    private static String who(FabricView view, PolicyVersion version) {
        return view.operators().stream()
                .filter(operator -> operator.id().text().equals(version.by().id()))
                .map(operator -> operator.name())
                .findFirst()
                .orElse(version.by().id());
    }

    void listVersions(Exchange exchange) {
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> new PolicyVersionsResponse(versions(read.view()).stream()
                        .map(version -> new PolicyVersionInfo(
                                version.number(),
                                version.since(),
                                who(read.view(), version),
                                version.policy() == null
                                        ? null
                                        : version.policy().rules().size(),
                                version.policy()))
                        .toList()));
    }

    void test(Exchange exchange) {
        AccessPolicy policy = policy(exchange);
        answers.laterRead(
                exchange,
                answers.newest(),
                read -> effect(policy, inForce(read.view()).orElse(null), read.view()));
    }

    /** @throws ProblemException if the policy cannot be used, whatever nodes there are */
    private static AccessPolicy policy(Exchange exchange) {
        AccessPolicy policy = Answers.body(exchange, AccessPolicy.class);
        policy.validationError().ifPresent(problem -> {
            throw Answers.invalid(problem);
        });
        return policy;
    }

    /**
     * Returns the effect of a policy.
     *
     * @param before the policy before it; null for none
     */
    private static PolicyImpact effect(AccessPolicy policy, @Nullable AccessPolicy before, FabricView view) {
        PolicyEvaluator check = new PolicyEvaluator(policy, nodes(view));
        PolicyEvaluator.ConnectivityChange change = check.impactComparedTo(before);
        return new PolicyImpact(
                policy.rules().size(),
                policy.tests().size(),
                check.runTests(),
                change == null ? null : change.pairs(),
                change == null ? null : change.newlyDenied(),
                change == null ? null : change.newlyAllowed());
    }

    void set(Exchange exchange) {
        AccessPolicy policy = policy(exchange);
        List<String> failures = new PolicyEvaluator(policy, nodes(core.fabric().view())).runTests();
        if (!failures.isEmpty()) {
            throw Answers.invalid("the policy is not set: " + String.join("; ", failures));
        }
        submit(exchange, policy);
    }

    void remove(Exchange exchange) {
        submit(exchange, null);
    }

    /**
     * Sets a policy and answers with its effect. A repeat gets the first answer, since the effect is compared with the
     * version before the one that the command made.
     */
    private void submit(Exchange exchange, @Nullable AccessPolicy policy) {
        RequestId request = Answers.requestId(exchange);
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), request, new Command.SetPolicy(policy)),
                200,
                outcome -> {
                    int number = outcome.orThrow().events().stream()
                            .filter(Event.PolicySet.class::isInstance)
                            .map(event -> ((Event.PolicySet) event).number())
                            .findFirst()
                            .orElse(0);
                    FabricView view = core.fabric().view();
                    AccessPolicy before = versions(view).stream()
                            .filter(version -> version.number() == number - 1)
                            .findFirst()
                            .map(PolicyVersion::policy)
                            .orElse(null);
                    return effect(policy == null ? OPEN : policy, before, view);
                });
    }

    void explain(Exchange exchange) {
        String from = required(exchange, "from");
        String to = required(exchange, "to");
        PortRange ports;
        try {
            ports = PortRange.parse(required(exchange, "port"));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid("?port= " + e.getMessage());
        }
        answers.laterRead(exchange, answers.newest(), read -> explain(read.view(), from, to, ports));
    }

    private PolicyExplanation explain(FabricView view, String from, String to, PortRange ports) {
        FlowEndpoint source = party(view, from);
        FlowEndpoint target = party(view, to);
        AccessPolicy policy = inForce(view).orElse(null);
        if (policy == null) {
            return new PolicyExplanation(true, "there is no access policy, so every node reaches every other", null);
        }
        OptionalInt rule = new PolicyEvaluator(policy, List.of()).firstMatchingRule(source, target, ports);
        if (rule.isPresent()) {
            return new PolicyExplanation(
                    true,
                    "rule " + (rule.getAsInt() + 1) + " opens it: "
                            + policy.rules().get(rule.getAsInt()),
                    rule.getAsInt() + 1);
        }
        String more = target.name() == null
                ? ""
                : view.node(target.name())
                        .flatMap(this::unfiltered)
                        .map(why -> "; but " + to + " lets in everything: " + why)
                        .orElse("");
        return new PolicyExplanation(false, "no rule opens " + ports + " from " + from + " to " + to + more, null);
    }

    /** Returns the node with this name, id or address, or else the network or the internet that is behind nodes. */
    private static FlowEndpoint party(FabricView view, String text) {
        if (text.equals(Selector.INTERNET.value())) {
            return FlowEndpoint.of(Prefix.parse("0.0.0.0/0"));
        }
        try {
            Address address = Address.parse(text);
            return view.node(address).map(FlowEndpoint::of).orElseGet(() -> FlowEndpoint.of(address.toPrefix()));
        } catch (IllegalArgumentException e) {
            return text.indexOf('/') < 0 ? FlowEndpoint.of(NodeRoutes.find(view, text)) : network(text);
        }
    }

    private static FlowEndpoint network(String text) {
        try {
            return FlowEndpoint.of(Prefix.parse(text));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static String required(Exchange exchange, String name) {
        return Stream.ofNullable(exchange.queryParam(name))
                .filter(value -> !value.isBlank())
                .findFirst()
                .orElseThrow(() -> Answers.invalid("?" + name + "= is missing"));
    }
}
