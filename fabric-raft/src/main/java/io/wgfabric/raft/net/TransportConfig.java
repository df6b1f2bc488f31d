package io.wgfabric.raft.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The network settings of a Raft member. All traffic between members uses one TCP port.
 *
 * @param advertised the address announced instead of {@code bind}, behind NAT or in a container
 * @param members supplies the current member addresses, which are fetched and resolved every second
 * @param tls the context for mutual TLS 1.3, or null for plaintext in tests
 * @param memberIdExtractor maps a certificate chain (leaf first) to a member ID; called repeatedly
 * @param sourceFilter tests the source address of each inbound connection, before TLS
 */
public record TransportConfig(
        InetSocketAddress bind,
        @Nullable InetSocketAddress advertised,
        Supplier<List<InetSocketAddress>> members,
        @Nullable SSLContext tls,
        Function<X509Certificate[], Optional<String>> memberIdExtractor,
        Predicate<InetAddress> sourceFilter) {

    /** Returns a member's initial handshake message. Its {@code bootstrapId} is 0, which means unknown. */
    public RaftMemberHandshake handshake(String group, String member, long incarnation) {
        InetSocketAddress address = advertised == null ? bind : advertised;
        return new RaftMemberHandshake(
                group, member, incarnation, 0, address.getAddress().getHostAddress(), address.getPort());
    }
}
