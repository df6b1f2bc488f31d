import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import wgfabric.ApiClient;
import wgfabric.ApiException;
import wgfabric.api.IpamApi;
import wgfabric.api.NodesApi;
import wgfabric.api.PolicyApi;
import wgfabric.api.TokensApi;
import wgfabric.model.AccessPolicy;
import wgfabric.model.AccessRule;
import wgfabric.model.CreateTokenRequest;
import wgfabric.model.NodeRole;
import wgfabric.model.Problem;
import wgfabric.model.QuarantineRequest;

/** Calls a manager with a generated client. Usage: {@code API_CREDENTIAL=... java Example.java URL CA_FILE} */
class Example {
    public static void main(String[] args) throws ApiException, IOException {
        var client = new ApiClient().setBasePath(args[0]);
        client.setSslCaCert(new ByteArrayInputStream(Files.readAllBytes(Path.of(args[1]))));
        client.setBearerToken(System.getenv("API_CREDENTIAL"));
        var nodes = new NodesApi(client);
        var tokens = new TokensApi(client);

        for (var node : nodes.listNodes().execute().getItems()) {
            System.out.printf("node %s has role %s%n", node.getName(), node.getRole());
        }
        for (var pool : new IpamApi(client).listPools().execute().getItems()) {
            double bits = Math.log(pool.getSize()) / Math.log(2);
            System.out.printf("pool %s has about 2^%.0f addresses%n", pool.getPool(), bits);
        }

        var request = new CreateTokenRequest().role(NodeRole.NODE_ROLE_PEER).ttlSeconds(600L);
        var create = tokens.createToken(request).idempotencyKey(UUID.randomUUID().toString());
        var token = create.execute();
        var lifetime = Duration.between(token.getCreated(), token.getExpires());
        System.out.printf("token is %s for %.0f minutes%n", token.getState(), lifetime.toSeconds() / 60.0);
        System.out.println("retry returned the same token: " + create.execute().getId().equals(token.getId()));
        System.out.println("token is " + tokens.revokeToken(token.getId()).execute().getState());

        var policy = new AccessPolicy().addRulesItem(new AccessRule().addFromItem("tag:web").addToItem("tag:db"));
        System.out.printf("policy has %d rule%n", new PolicyApi(client).testPolicy(policy).execute().getRules());

        try {
            nodes.quarantineNode("no-such-node", new QuarantineRequest().reason("lost laptop")).execute();
        } catch (ApiException e) {
            var problem = Problem.fromJson(e.getResponseBody());
            System.out.printf("error %d %s%n", problem.getStatus(), problem.getType());
        }
        client.getHttpClient().connectionPool().evictAll();
    }
}
