package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Bytes;
import io.wgfabric.jgroups.JGroupsLog;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.Jvm;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The shop as three processes, which the test kit starts and kills. */
class ShopClusterTest {
    /** One process of the shop; its arguments are its folder, its address, and those of all. */
    public static void main(String[] arguments) {
        String self = arguments[1];
        List<InetSocketAddress> all = Stream.of(arguments)
                .skip(2)
                .map(each -> new InetSocketAddress(each, 7800))
                .toList();
        JGroupsLog.Builder log = ShopMember.log(self, new InetSocketAddress(self, 7800), all, Path.of(arguments[0]))
                .plaintext();
        JGroupsLog built = (self.equals(arguments[2]) ? log.bootstrap() : log).build();
        Shop shop = new Shop(ShopMember.open(self, built, Bytes.of(new byte[32])));
        System.out.println("sells at " + new ShopService(shop, 0).port());
    }

    private static String order(FabricNode member, String order) throws Exception {
        String port = member.machine().output().replaceAll("(?s).*sells at (\\d+).*", "$1");
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/orders/" + order))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertEquals(200, answer.statusCode(), answer.body());
        return answer.body();
    }

    @Test
    void anOrderOutlivesTheProcessThatTookIt() throws Exception {
        try (FabricCluster shop = FabricCluster.of(3, 0)
                .on(FabricCluster.Engine.PROCESS)
                .embedding("sells", (self, all) -> Jvm.main(getClass(), self.data(), self.address(), all))
                .start()) {
            String token = order(shop.node("m1"), "4711");
            shop.node("m1").kill();
            assertEquals(token, order(shop.node("m2"), "4711"));
        }
    }
}
