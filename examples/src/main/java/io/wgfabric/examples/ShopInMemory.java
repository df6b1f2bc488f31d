package io.wgfabric.examples;

import io.wgfabric.api.Address;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.Keys;
import io.wgfabric.core.wire.JoinRequest;
import java.io.PrintStream;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The shop in one process, with no network, no disk and no root: it sells two tills, gives them addresses, refuses a
 * third, takes one back, and prints the audit chain.
 */
public final class ShopInMemory {
    private ShopInMemory() {}

    public static void main(String[] args) {
        run(System.out);
    }

    /** Answers the addresses that were given. */
    static List<Address> run(PrintStream out) {
        List<Address> given = new ArrayList<>();
        List<Prefix> pools = List.of(Prefix.parse("10.20.0.0/16"), Prefix.parse("fd12:3456:789a::/64"));
        try (EmbeddedFabric fabric = EmbeddedFabric.inMemory(pools)) {
            Shop shop = new Shop(fabric);
            String token = shop.sell("4711", 2);
            for (String till : List.of("till-1", "till-2", "till-3")) {
                try {
                    List<Address> addresses =
                            shop.admit(request(token, till), "10.0.0.7").node().addresses();
                    out.println(till + " has " + addresses);
                    given.addAll(addresses);
                } catch (RejectedException e) {
                    out.println(till + " was refused: " + e.getMessage());
                }
            }
            shop.takeBack("till-1", "returned");
            shop.journal().forEach(out::println);
        }
        return given;
    }

    /** Returns the request of a till; a real one makes its WireGuard keys itself and sends the public halves alone. */
    private static JoinRequest request(String token, String name) {
        return new JoinRequest(
                new RequestId("join-" + name),
                token,
                Role.PEER,
                new NodeName(name),
                new NodeKeys(key(), key()),
                new NodeEndpoints(List.of(), 51820, 51821),
                null,
                Certificates.request(Keys.generateP256()));
    }

    private static PublicKey key() {
        byte[] bytes = new byte[PublicKey.BYTES];
        new SecureRandom().nextBytes(bytes);
        return PublicKey.of(bytes);
    }
}
