package io.wgfabric.jgroups.internal.transport;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * How a Raft member reaches and authenticates the others. The functions are called from several threads, for every
 * message, so they must be fast and thread-safe. Their results may change, which applies to open connections.
 *
 * @param group the cluster name and epoch; members of different groups do not connect
 * @param tls creates a context that presents this member's certificate, and decides which certificates can complete a
 *     handshake
 * @param identities maps a certificate chain, leaf first, to the name of the member that it currently identifies
 * @param allowedSources tests the source address of an inbound connection, before the handshake
 */
public record TransportConfig(
        String group,
        MemberNetwork network,
        Supplier<SSLContext> tls,
        Function<X509Certificate[], Optional<String>> identities,
        Predicate<InetAddress> allowedSources) {}
