package io.wgfabric.agent.names;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.wgfabric.api.Address;
import io.wgfabric.api.Endpoint;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Answers DNS messages (RFC 1035 section 4). Programs of this host and devices get the fabric's names, and other names
 * from the servers that have them. Other nodes get the fabric's names alone. Thread-safe; nothing blocks.
 */
final class Resolver {
    private static final byte[] SILENCE = {};

    /** The size of a datagram for a client without EDNS (RFC 6891). */
    private static final int CLASSIC_BYTES = 512;

    private static final int MAX_FORWARDED = 256;
    private static final int MAX_REMEMBERED = 2_048;
    private static final Duration HUB_PATIENCE = Duration.ofMillis(600);
    private static final Duration UPSTREAM_PATIENCE = Duration.ofSeconds(2);

    private final Semaphore forwarding = new Semaphore(MAX_FORWARDED);

    /**
     * The last answer of a hub to each question, for the time in which none answers (RFC 8767); the oldest goes first.
     */
    private final Map<Record, Message> remembered = new LinkedHashMap<>();

    private @Nullable Netmap zoned;
    private @Nullable Zone zone;

    /** The server that did not answer last, which is asked after the others. */
    private volatile @Nullable Endpoint silent;

    /** Makes the zone when it is first asked for, so that a change of the configuration costs nothing here. */
    @SuppressWarnings("ReferenceEquality")
    private synchronized Zone zone(Netmap netmap) {
        if (zone == null || zoned != netmap) {
            zone = new Zone(netmap);
            zoned = netmap;
        }
        return zone;
    }

    /**
     * Returns the answer to a message; empty for a stranger, and for what is no question.
     *
     * @param from null for this host
     * @param stream whether it came by TCP, so that the answer may have any size
     */
    CompletableFuture<byte[]> answer(byte[] bytes, NameServer.Scope scope, @Nullable Address from, boolean stream) {
        Zone names = zone(scope.netmap());
        Member asker = from == null ? null : names.nodeAt(from);
        Message query = from != null && asker == null ? null : question(bytes);
        if (query == null) {
            return completedFuture(SILENCE);
        }
        OPTRecord edns = query.getOPT();
        int datagram = edns == null
                ? CLASSIC_BYTES
                : Math.max(CLASSIC_BYTES, Math.min(edns.getPayloadSize(), NameServer.MAX_BYTES));
        return resolve(query, names, asker, scope.others()).thenApply(answer -> {
            answer.getHeader().setID(query.getHeader().getID());
            return answer.toWire(stream ? Message.MAXLENGTH : datagram);
        });
    }

    private static @Nullable Message question(byte[] bytes) {
        try {
            Message query = new Message(bytes);
            boolean asks =
                    !query.getHeader().getFlag(Flags.QR) && query.getHeader().getOpcode() == Opcode.QUERY;
            return asks && query.getSection(Section.QUESTION).size() == 1 ? query : null;
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }

    private CompletableFuture<Message> resolve(
            Message query, Zone names, @Nullable Member asker, List<Endpoint> others) {
        Record question = query.getQuestion();
        Name name = question.getName();
        if (question.getDClass() != DClass.IN || question.getType() == Type.AXFR || question.getType() == Type.IXFR) {
            return completedFuture(reply(query, Rcode.REFUSED, List.of()));
        }
        List<Record> found = names.find(name, question.getType(), asker);
        boolean recursive = asker == null || asker.isDevice();
        List<Endpoint> upstream = recursive ? names.upstream(name) : List.of();
        if (found != null) {
            return completedFuture(reply(query, Rcode.NOERROR, found));
        }
        // The host's resolver would answer a single label from its file, also for a node that the asker may not see.
        boolean bare = asker != null && asker.isDevice() && name.labels() == 2;
        if (!names.owns(name) && !bare) {
            List<Endpoint> servers = upstream.isEmpty() && recursive ? others : upstream;
            return servers.isEmpty()
                    ? completedFuture(reply(query, Rcode.REFUSED, List.of()))
                    : forward(query, servers, UPSTREAM_PATIENCE);
        }
        CompletableFuture<Message> own = asker != null || names.hubs().isEmpty()
                ? completedFuture(reply(query, Rcode.NXDOMAIN, List.of()))
                : forward(query, names.hubs(), HUB_PATIENCE).thenApply(answer -> remember(query, answer));
        return own.thenCompose(answer -> answer.getRcode() == Rcode.NOERROR || upstream.isEmpty()
                ? completedFuture(answer)
                : forward(query, upstream, UPSTREAM_PATIENCE));
    }

    private synchronized Message remember(Message query, Message answer) {
        Message before = remembered.remove(query.getQuestion());
        Message known = answer.getRcode() == Rcode.SERVFAIL && before != null ? before : answer;
        if (known.getRcode() == Rcode.NOERROR) {
            remembered.put(query.getQuestion(), known);
        }
        if (remembered.size() > MAX_REMEMBERED) {
            remembered.remove(remembered.keySet().iterator().next());
        }
        return reply(query, known.getRcode(), known.getSection(Section.ANSWER));
    }

    /** Asks servers in turn until one answers; SERVFAIL if none does, or too many questions are under way. */
    private CompletableFuture<Message> forward(Message query, List<Endpoint> servers, Duration patience) {
        Message failure = reply(query, Rcode.SERVFAIL, List.of());
        CompletableFuture<Message> answer = completedFuture(failure);
        if (!forwarding.tryAcquire()) {
            return answer;
        }
        Endpoint last = silent;
        for (Endpoint server : servers.stream()
                .sorted(Comparator.comparing(each -> each.equals(last)))
                .toList()) {
            SimpleResolver client =
                    new SimpleResolver(new InetSocketAddress(server.address().toInetAddress(), server.port()));
            client.setTimeout(patience);
            answer = answer.thenCompose(
                    before -> before.getRcode() != Rcode.SERVFAIL && before.getRcode() != Rcode.REFUSED
                            ? completedFuture(before)
                            : client.sendAsync(query, Runnable::run).exceptionally(e -> {
                                silent = server;
                                return before;
                            }));
        }
        return answer.whenComplete((done, thrown) -> forwarding.release());
    }

    private static Message reply(Message query, int code, List<Record> records) {
        Message answer = new Message(query.getHeader().getID());
        answer.getHeader().setRcode(code);
        answer.getHeader().setFlag(Flags.QR);
        answer.getHeader().setFlag(Flags.RA);
        if (query.getHeader().getFlag(Flags.RD)) {
            answer.getHeader().setFlag(Flags.RD);
        }
        answer.addRecord(query.getQuestion(), Section.QUESTION);
        records.forEach(record -> answer.addRecord(record, Section.ANSWER));
        if (query.getOPT() != null) {
            answer.addRecord(new OPTRecord(NameServer.MAX_BYTES, 0, 0), Section.ADDITIONAL);
        }
        return answer;
    }
}
