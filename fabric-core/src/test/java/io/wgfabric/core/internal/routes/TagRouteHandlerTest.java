package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.TestStateMachine.ADMIN;
import static io.wgfabric.core.internal.state.TestStateMachine.peerActor;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.ipam.IpamCommands.AddPool;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.ReleaseNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.ApproveRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetTagRoutes;
import io.wgfabric.core.internal.state.TestStateMachine;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the routes that are approved in advance for a tag. */
class TagRouteHandlerTest {
    private static final Prefix OFFICE = Prefix.parse("192.168.7.0/24");
    private static final Prefix LAB = Prefix.parse("192.168.9.0/24");
    private static final Prefix INTERNET = Prefix.parse("0.0.0.0/0");

    private final TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");

    @BeforeEach
    void joinTwoPeers() {
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        machine.join(token, 1).orThrow();
        machine.join(token, 2).orThrow();
        approveForTag("office", OFFICE, INTERNET);
    }

    private void approveForTag(String tag, Prefix... routes) {
        machine.commit(ADMIN, new SetTagRoutes(tag, List.of(routes)));
    }

    private void tag(long node, String... tags) {
        machine.commit(new TagNode(NodeId.of(node), new TreeSet<>(List.of(tags))));
    }

    private void advertise(long node, Prefix... routes) {
        machine.commit(peerActor(node), new AdvertiseRoutes(NodeId.of(node), List.of(routes)));
    }

    private void addRouter(long node, Prefix... routes) {
        tag(node, "office");
        advertise(node, routes);
    }

    private void assertRoutes(long node, List<Prefix> active, List<Prefix> standby) {
        assertEquals(active, machine.node(node).routing().activeRoutes());
        assertEquals(standby, machine.node(node).routing().standby());
    }

    @Test
    void onlyListedPrefixesAreApproved() {
        addRouter(1, OFFICE, LAB, Prefix.parse("192.168.7.0/25"), Prefix.parse("192.168.0.0/16"));

        assertRoutes(1, List.of(OFFICE), List.of());
    }

    @Test
    void tagAndApprovalMayFollowTheAdvertisement() {
        advertise(1, OFFICE, LAB);
        assertRoutes(1, List.of(), List.of());

        tag(1, "office");
        assertRoutes(1, List.of(OFFICE), List.of());

        approveForTag("office", OFFICE, LAB);
        assertRoutes(1, List.of(OFFICE, LAB), List.of());
    }

    @Test
    void replacementIsAStandbyUntilTheOldRouterIsRemoved() {
        addRouter(1, OFFICE, INTERNET);
        addRouter(2, OFFICE, INTERNET);
        assertRoutes(2, List.of(INTERNET), List.of(OFFICE));

        machine.commit(new RemoveNode(NodeId.of(1), "replaced"));

        assertRoutes(2, List.of(OFFICE, INTERNET), List.of());
    }

    @Test
    void routerThatLosesTheTagHandsOverAndKeepsItsOwnRoutes() {
        addRouter(1, OFFICE, LAB);
        addRouter(2, OFFICE);
        machine.commit(new ApproveRoutes(NodeId.of(1), List.of(OFFICE, LAB)));

        tag(1);

        assertRoutes(1, List.of(LAB), List.of());
        assertRoutes(2, List.of(OFFICE), List.of());
    }

    @Test
    void removingTheApprovalWithdrawsTheRouteEverywhere() {
        addRouter(1, OFFICE);
        addRouter(2, OFFICE);

        approveForTag("office");

        assertRoutes(1, List.of(), List.of());
        assertRoutes(2, List.of(), List.of());
    }

    @Test
    void routeOfAnotherSiteBlocksTheApprovalUntilItIsGone() {
        advertise(1, OFFICE);
        machine.commit(new ApproveRoutes(NodeId.of(1), List.of(OFFICE)));

        addRouter(2, OFFICE);
        assertRoutes(2, List.of(), List.of());

        advertise(1);
        assertRoutes(2, List.of(OFFICE), List.of());
    }

    @Test
    void temporaryTagApprovesNothing() {
        machine.commit(new GrantTag(NodeId.of(1), "office", Duration.ofHours(1), "incident"));

        advertise(1, OFFICE);

        assertRoutes(1, List.of(), List.of());
    }

    @Test
    void quarantinedRouterGainsNoRouteUntilItIsReleased() {
        addRouter(1, LAB);
        addRouter(2, LAB);
        machine.commit(new QuarantineNode(NodeId.of(1), "compromised", null));

        approveForTag("office", LAB);
        assertRoutes(1, List.of(), List.of());
        assertRoutes(2, List.of(LAB), List.of());

        machine.commit(new ReleaseNode(NodeId.of(1)));
        assertRoutes(1, List.of(), List.of(LAB));
    }

    @Test
    void quarantinedRouterLosesTheRouteWithItsTag() {
        addRouter(1, OFFICE);
        machine.commit(new QuarantineNode(NodeId.of(1), "compromised", null));

        tag(1);
        machine.commit(new ReleaseNode(NodeId.of(1)));

        assertRoutes(1, List.of(), List.of());
    }

    @Test
    void routeInALaterPoolIsNotApproved() {
        advertise(1, OFFICE);
        machine.commit(new AddPool(OFFICE));

        tag(1, "office");

        assertRoutes(1, List.of(), List.of());
    }

    @Test
    void routeOfATagCannotBeRevokedForOneNode() {
        addRouter(1, OFFICE);

        machine.assertRejects(ProblemType.NODE_WRONG_STATE, ADMIN, new ApproveRoutes(NodeId.of(1), List.of()));
    }

    @Test
    void nodeCannotApproveRoutesForATag() {
        machine.assertRejects(ProblemType.NOT_ALLOWED, peerActor(1), new SetTagRoutes("office", List.of(LAB)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0/24", "10.0.0.0/8", "127.0.0.0/8", "169.254.169.254/32", "0.0.0.0/1"})
    void routeThatNoNodeMayHaveIsRejected(String route) {
        machine.assertRejects(ProblemType.INVALID, ADMIN, new SetTagRoutes("office", List.of(Prefix.parse(route))));
    }

    @Test
    void numberOfTagsIsLimited() {
        for (int i = 1; i < ClusterLimits.MAX_ROUTE_TAGS; i++) {
            approveForTag("site-" + i, LAB);
        }

        machine.assertRejects(ProblemType.LIMIT_REACHED, ADMIN, new SetTagRoutes("another", List.of(LAB)));
        approveForTag("office");
    }

    @Test
    void auditEntryListsTheApprovalAndItsEffect() {
        addRouter(1, LAB);

        approveForTag("office", LAB);

        AuditEntry entry = machine.state.auditEntries().stream()
                .max(Comparator.comparing(AuditEntry::revision))
                .orElseThrow();
        assertEquals(
                Map.of("routes.office", List.of(LAB.toString())),
                entry.changes().get(0).added());
        assertEquals(
                Map.of("routes", List.of(LAB.toString())),
                entry.changes().get(1).added());
        assertTrue(entry.changes().get(0).removed().containsKey("routes.office"));
    }
}
