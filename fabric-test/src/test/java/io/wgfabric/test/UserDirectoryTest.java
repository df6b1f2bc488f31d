package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.node.NodeOwner;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.api.security.AccessItem;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.core.TokenIssuer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how an application manages its own users, without an identity provider. */
@Tag("slow")
final class UserDirectoryTest extends InMemoryFabricTestBase {
    private CompletionStage<TokenIssuer.IssuedToken> issueForCustomer() {
        var spec = CreateTokenRequest.builder()
                .owner("customer-42")
                .groups("premium")
                .unlimited()
                .build();
        return fabric.tokens().issue(SHOP, newRequestId(), spec);
    }

    @Test
    void groupsAndTemporaryTagsDecideWhatANodeReaches() {
        NodeSummary server = join("server", "192.0.2.1");
        NodeSummary box =
                new TestPeer("box").join(fabric, await(issueForCustomer()).text());
        var rule = new AccessRule(
                List.of(PolicySelector.parse("group:premium"), PolicySelector.parse("tag:trial")),
                List.of(PolicySelector.parse("node:server")),
                null);
        var back = new AccessRule(rule.to(), rule.from(), null);
        await(fabric.policy().set(SHOP, newRequestId(), new AccessPolicy(null, List.of(rule, back), null), false));
        assertEquals(1, config(server).peers().size());

        await(fabric.users().setGroups(SHOP, newRequestId(), "customer-42", Set.of("free")));
        assertEquals(List.of(), config(server).peers());

        await(fabric.nodes().grantTag(SHOP, newRequestId(), box.id(), "trial", Duration.ofDays(1), "offer"));
        assertEquals(1, config(server).peers().size());
    }

    @Test
    void removalEndsWhatTheInventoryLists() {
        NodeSummary server = join("server");
        TokenIssuer.IssuedToken token = await(issueForCustomer());
        NodeSummary box = new TestPeer("box").join(fabric, token.text());
        UserInfo user = await(fabric.users().list()).get(0);
        assertEquals(
                new NodeOwner(user.id(), "customer-42", true, new TreeSet<>(Set.of("premium")), null), box.owner());
        assertEquals(
                List.of("box", token.token().id().text()),
                await(fabric.users().inventory("customer-42", false)).stream()
                        .map(AccessItem::name)
                        .toList());

        UserInfo removed = await(fabric.users().remove(SHOP, newRequestId(), "customer-42", false));

        assertEquals(UserInfo.Status.REMOVED, removed.status());
        assertEquals(List.of(server), await(fabric.nodes().list()));
        assertRejected(Reason.NOT_ALLOWED, "was removed", issueForCustomer());
        await(fabric.users().restore(SHOP, newRequestId(), user.id()));
        assertThrows(CommandRejectedException.class, () -> new TestPeer("other").join(fabric, token.text()));
        new TestPeer("other").join(fabric, await(issueForCustomer()).text());
    }

    @Test
    void renamedUserIsKnownOnlyByTheNewName() {
        await(issueForCustomer());
        assertEquals(
                "acme",
                await(fabric.users().rename(SHOP, newRequestId(), "customer-42", "acme"))
                        .name());
        assertRejected(Reason.USER_UNKNOWN, "not found", fabric.users().inventory("customer-42", false));
    }
}
