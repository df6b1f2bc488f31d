package io.wgfabric.manager.internal.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.audit.AuditApi.AuditSearch;
import io.wgfabric.api.audit.AuditEntryInfo;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.protocol.internal.codec.Json;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditSearchTest extends ManagerTestBase {
    private AuditSearch search(String query) throws Exception {
        String body = manager.operatorClient()
                .send("GET", "/v1/audit/search?" + query)
                .body();
        return Json.mapper().readValue(body, AuditSearch.class);
    }

    private List<String> actions(String query) throws Exception {
        return search(query).items().stream().map(AuditEntryInfo::action).toList();
    }

    @Test
    void combinesFiltersAcrossBothLogs() throws Exception {
        NodeId node = manager.join("web-1").id();
        manager.join("web-10");
        manager.submit(new AdvertiseRoutes(node, List.of(Prefix.parse("192.168.7.0/24"))));
        manager.operatorClient().send("POST", "/v1/nodes/web-1/release");
        manager.submit(new RemoveNode(node, "Lost in transit"));
        manager.submit(new RecordRejection("any", ProblemType.NOT_ALLOWED, 3));
        String operator = manager.view().operators().iterator().next().name();

        assertEquals(List.of("remove-node", "release-node", "advertise-routes", "join-node"), actions("subject=web-1"));
        assertEquals(List.of("advertise-routes"), actions("nodes=true&subject=" + node));
        assertEquals(List.of("remove-node", "join-node"), actions("subject=web-1&nodes=false&rejected=false"));
        assertEquals(List.of("record-rejection", "release-node"), actions("rejected=true"));
        assertEquals(List.of("release-node"), actions("subject=web-1&actor=" + operator));
        assertEquals(List.of("remove-node"), actions("text=lost+IN"));
        assertEquals(List.of("join-node", "join-node"), actions("text=web-1&action=join-node"));
    }

    @Test
    void timeRangeIncludesOnlyItsStart() throws Exception {
        manager.join("web-1");
        Instant time = search("subject=web-1").items().get(0).time();

        assertEquals(
                1,
                search("subject=web-1&since=" + time + "&until=" + time.plusMillis(1))
                        .total());
        assertEquals(0, search("subject=web-1&until=" + time).total());
        assertEquals(0, search("subject=web-1&since=" + time.plusMillis(1)).total());
    }

    @Test
    void newEntriesDoNotShiftLaterPages() throws Exception {
        manager.join("web-1");
        manager.join("web-2");
        String query = "action=join-node&text=web&limit=1";
        AuditSearch first = search(query);
        manager.join("web-3");
        AuditSearch second = search(query + "&before=" + first.next());

        assertEquals("web-2", first.items().get(0).subjectName());
        assertEquals("web-1", second.items().get(0).subjectName());
        assertEquals(3, second.total());
        assertNull(second.next());
    }

    @Test
    void rejectsEmptyAndMalformedFilters() throws Exception {
        for (String query :
                List.of("actor=", "rejected=", "since=today", "before=x", "limit=0", "text=" + "x".repeat(257))) {
            assertEquals(
                    400,
                    manager.operatorClient()
                            .send("GET", "/v1/audit/search?" + query)
                            .status(),
                    query);
        }
    }
}
