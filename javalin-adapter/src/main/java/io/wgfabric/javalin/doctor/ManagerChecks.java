package io.wgfabric.javalin.doctor;

import static io.wgfabric.javalin.doctor.Finding.failed;
import static io.wgfabric.javalin.doctor.Finding.ok;
import static io.wgfabric.javalin.doctor.Finding.warning;

import io.wgfabric.agent.ControlException;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.wire.NodeInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Checks what the managers say, each alone and compared with the others. Pure. */
final class ManagerChecks {
    /** The difference between two clocks from which a token may be refused too early. */
    static final Duration CLOCK_NEAR = Duration.ofSeconds(30);

    /** The difference between two clocks from which a new certificate is not valid yet. */
    static final Duration CLOCK_LIMIT = Duration.ofMinutes(5);

    private static final String STATE = "state";
    private static final int DIGEST_SHOWN = 12;

    private ManagerChecks() {}

    /**
     * The answers of one manager.
     *
     * @param at the place where it was asked, {@code HOST:PORT}
     * @param ahead how far its clock is ahead of this machine's, less than zero if it is behind; null if it told no
     *     time
     * @param status its answer to {@code /v1/status}; null if it gave none
     * @param trouble why it gave no status
     */
    record Sight(
            String at,
            @Nullable Duration ahead,
            @Nullable JsonNode status,
            @Nullable ControlException trouble) {

        String name() {
            String name = status == null ? "" : status.at("/manager/name").asString("");
            return name.isEmpty() ? at : name;
        }

        /** Returns the age of the manager's state. */
        Age age() {
            return status == null
                    ? new Age(0, 0)
                    : new Age(
                            status.path("epoch").asLong(),
                            status.path("revision").asLong());
        }

        String digest() {
            return status == null ? "" : status.path("digest").asString("");
        }

        /** Returns the age of the state that the digest belongs to. */
        Age digested() {
            return status == null
                    ? new Age(0, 0)
                    : new Age(age().epoch(), status.path("digestRevision").asLong(age().revision()));
        }
    }

    /** The age of a state; the greater one is newer. */
    record Age(long epoch, long revision) implements Comparable<Age> {
        @Override
        public int compareTo(Age other) {
            int epochs = Long.compare(epoch, other.epoch);
            return epochs == 0 ? Long.compare(revision, other.revision) : epochs;
        }
    }

    static Finding answers(Sight sight) {
        ControlException trouble = sight.trouble();
        if (trouble == null) {
            return ok("manager", sight.name() + " answers at " + sight.at());
        }
        if (trouble.isRejection()) {
            return failed("manager", sight.at() + " refuses", String.valueOf(trouble.getMessage()));
        }
        if (trouble.slug().equals("untrusted") && sight.ahead() != null) {
            // A manager that told its time has proved that it belongs to the cluster.
            if (sight.ahead().abs().compareTo(CLOCK_LIMIT) < 0) {
                return failed(
                        "manager",
                        "the certificate of " + sight.at() + " is not valid now, though its clock is right",
                        "start that manager again, and it renews");
            }
            return failed(
                    "manager",
                    "the certificate of " + sight.at() + " is not valid now, by the clock here",
                    "mend the clock");
        }
        if (trouble.slug().equals("untrusted")) {
            return failed(
                    "manager",
                    sight.at() + " does not prove to be of this cluster",
                    "look who has that port (" + trouble.getMessage() + ")");
        }
        return failed(
                "manager",
                "none answers at " + sight.at(),
                "start it, let the port through, or 'fabric node remove' it");
    }

    static Finding clock(Sight sight) {
        Duration ahead = sight.ahead();
        if (ahead == null) {
            return warning("clock", sight.name() + " tells no time", "compare the clocks by hand, with date");
        }
        Duration apart = ahead.abs();
        if (apart.compareTo(CLOCK_NEAR) < 0) {
            return ok("clock", sight.name() + " has the same time");
        }
        String found =
                "this machine is " + text(apart) + (ahead.isNegative() ? " ahead of " : " behind ") + sight.name();
        return apart.compareTo(CLOCK_LIMIT) < 0
                ? warning("clock", found, "set both by NTP; from 5 minutes on certificates are refused")
                : failed("clock", found, "set both by NTP; certificates are refused from 5 minutes on");
    }

    /** Checks the managers' clocks and the cluster's time. */
    static List<Finding> time(List<Sight> sights) {
        List<Finding> found = new ArrayList<>();
        Duration cluster = Duration.ZERO;
        for (Sight sight : sights) {
            JsonNode time = sight.status() == null
                    ? MissingNode.getInstance()
                    : sight.status().path("time");
            Duration offset = Duration.ofMillis(time.path("offsetMillis").asLong(0));
            if (offset.abs().compareTo(ClusterClock.MAX_SKEW) > 0) {
                found.add(failed(
                        "clock",
                        "the clock of " + sight.name() + " is " + text(offset.abs())
                                + (offset.isNegative() ? " behind" : " ahead of") + " the other managers'",
                        "set it by NTP"));
            }
            if (time.has("agreed")) {
                Duration ahead = Duration.between(
                        Instant.parse(time.path("agreed").asString()),
                        Instant.parse(time.path("state").asString()));
                cluster = ahead.compareTo(cluster) > 0 ? ahead : cluster;
            }
        }
        if (cluster.compareTo(ClusterClock.MAX_SKEW) > 0) {
            found.add(failed(
                    "time",
                    "the cluster's time is " + text(cluster) + " ahead of its managers' clocks, so nothing expires",
                    "if they are right, fabric time set"));
        }
        return found;
    }

    /** Says which managers have other software than the rest, since an upgrade that stops half-way is forgotten. */
    static List<Finding> versions(List<Sight> sights) {
        SortedMap<String, List<String>> byVersion = sights.stream()
                .filter(sight -> sight.status() != null)
                .collect(Collectors.groupingBy(
                        ManagerChecks::version, TreeMap::new, Collectors.mapping(Sight::name, Collectors.toList())));
        if (byVersion.size() < 2) {
            return List.of();
        }
        String each = byVersion.entrySet().stream()
                .map(same -> String.join(", ", same.getValue()) + " on " + same.getKey())
                .collect(Collectors.joining("; "));
        return List.of(warning("version", "the managers run different versions: " + each, "finish the upgrade"));
    }

    private static String version(Sight sight) {
        return sight.status() == null ? "" : sight.status().path("version").asString("");
    }

    private static String text(Duration apart) {
        long seconds = apart.toSeconds();
        return seconds < 600 ? seconds + " s" : seconds < 36_000 ? seconds / 60 + " min" : seconds / 3_600 + " h";
    }

    /** Checks that the managers that answer have one leader and one state. */
    static List<Finding> state(List<Sight> sights) {
        List<Sight> answering =
                sights.stream().filter(sight -> sight.status() != null).toList();
        if (answering.isEmpty()) {
            return List.of();
        }
        List<Finding> found = new ArrayList<>();
        if (answering.stream().noneMatch(sight -> knowsLeader(sight.status()))) {
            found.add(failed(
                    STATE,
                    "nobody leads, so nothing is decided",
                    "start more managers, and open 7800/tcp between them"));
        }
        found.addAll(digests(answering));
        return found;
    }

    private static boolean knowsLeader(@Nullable JsonNode status) {
        return status != null && status.path("leader").isObject();
    }

    private static List<Finding> digests(List<Sight> answering) {
        SortedMap<Age, List<Sight>> byAge = by(Sight::age, answering.stream());
        List<Finding> found = new ArrayList<>();
        SortedMap<Age, List<Sight>> comparable = by(
                Sight::digested,
                answering.stream().filter(sight -> !sight.digest().isEmpty()));
        for (Map.Entry<Age, List<Sight>> same : comparable.entrySet()) {
            if (same.getValue().stream().map(Sight::digest).distinct().count() > 1) {
                String digests = same.getValue().stream()
                        .map(sight -> sight.name() + " has " + shortened(sight.digest()))
                        .collect(Collectors.joining(", "));
                found.add(failed(
                        STATE,
                        "at revision " + same.getKey().revision() + " " + digests,
                        "replace the one that differs from the others (docs/RUNBOOK.md)"));
            }
        }
        Age newest = byAge.lastKey();
        for (Map.Entry<Age, List<Sight>> same : byAge.headMap(newest).entrySet()) {
            String names = same.getValue().stream().map(Sight::name).collect(Collectors.joining(", "));
            found.add(warning(
                    STATE,
                    names + " is behind, at revision " + same.getKey().revision() + " of " + newest.revision(),
                    "wait; if it gets no nearer, start it again"));
        }
        if (found.isEmpty()) {
            int number = answering.size();
            found.add(ok(
                    STATE,
                    "revision " + newest.revision() + ", digest "
                            + shortened(answering.get(0).digest())
                            + (number == 1 ? " at one manager" : " at " + number + " managers")));
        }
        return found;
    }

    private static SortedMap<Age, List<Sight>> by(Function<Sight, Age> age, Stream<Sight> sights) {
        return sights.collect(Collectors.groupingBy(age, TreeMap::new, Collectors.toList()));
    }

    private static String shortened(String digest) {
        return digest.length() > DIGEST_SHOWN ? digest.substring(0, DIGEST_SHOWN) : digest;
    }

    /**
     * Checks what the managers say about the node on this machine.
     *
     * @param row the node as the managers describe it
     * @param start the command that starts it
     */
    static Finding standing(JsonNode row, String start) {
        String name = row.path("name").asString("");
        String cause = row.path("cause").asString("");
        return switch (row.path("status").asString("")) {
            case "online" ->
                cause.startsWith(NodeInfo.NodeStatus.CLONED_CAUSE_PREFIX)
                        ? failed("node", name + " " + cause.split(": ", 2)[0], cause.split(": ", 2)[1])
                        : ok("node", name + " is online");
            case "pending" -> warning("node", name + " waits for approval", "fabric node approve " + name);
            case "quarantined" ->
                failed(
                        "node",
                        name + " is in quarantine: " + cause,
                        "when that is settled, fabric node release " + name);
            case "suspect" -> warning("node", name + " has not been heard for a while", "look at its log");
            default -> failed("node", "the managers do not hear " + name, "start it: " + start);
        };
    }

    /** Reports a manager that does not answer through the tunnel into which this host sends its packets. */
    static Finding swallowed(Sight sight, String tunnel) {
        return failed(
                "manager",
                "packets to " + sight.at() + " go into the tunnel " + tunnel + ", and none answers",
                "let that VPN carry them, or leave the managers' addresses out of it");
    }
}
