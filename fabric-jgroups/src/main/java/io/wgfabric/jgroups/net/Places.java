package io.wgfabric.jgroups.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which other members may listen: those that the application gives now, with its names looked up again
 * and again, and those that connected members tell of each other. One thread looks names up; another one asks for the
 * result and dials.
 */
final class Places {
    private static final System.Logger LOG = System.getLogger(Places.class.getName());
    /** More addresses than this are not dialed. */
    private static final int MAX_PLACES = 256;

    private static final long FIRST_PAUSE = 200;
    private static final long LONGEST_PAUSE = 1000;
    /** An address that only another member told is forgotten after this many failed attempts in a row. */
    private static final int RUMOUR_ATTEMPTS = 600;

    /** An address, and the result of dialing it. Used by the event loop alone. */
    static final class Place {
        final InetSocketAddress address;
        /** The member that was met there last. */
        @Nullable String member;

        boolean dialing;
        /** Whether somebody answered there, or the machine said that nobody listens. */
        boolean answered;

        long due;
        private long pause = FIRST_PAUSE;
        private int failures;

        Place(InetSocketAddress address) {
            this.address = address;
        }

        /** Notes a failed attempt. The next one comes soon, and later if it fails again. */
        void failed(long now) {
            ended(now);
            failures++;
            pause = Math.min(2 * pause, LONGEST_PAUSE);
        }

        void ended(long now) {
            dialing = false;
            due = now + pause;
        }

        void reached(String who) {
            member = who;
            dialing = false;
            answered = true;
            pause = FIRST_PAUSE;
            failures = 0;
        }
    }

    private final Supplier<List<InetSocketAddress>> members;
    /** The newest addresses of each name; kept while a name cannot be looked up. */
    private final Map<InetSocketAddress, List<InetSocketAddress>> resolved = new ConcurrentHashMap<>();

    /** Names without an address, for each of which a warning was logged. */
    private final Set<InetSocketAddress> nameless = new HashSet<>();

    private volatile List<InetSocketAddress> said = List.of();
    private volatile boolean known;
    private final Map<String, InetSocketAddress> told = new LinkedHashMap<>();
    private List<InetSocketAddress> wanted = List.of();
    private List<Place> places = List.of();

    Places(Supplier<List<InetSocketAddress>> members) {
        this.members = members;
    }

    /**
     * Asks the application for the members, and looks their names up. May block for long; what is found counts at once.
     */
    void lookUp() {
        try {
            List<InetSocketAddress> current = List.copyOf(members.get());
            resolved.keySet().retainAll(current);
            nameless.retainAll(current);
            for (InetSocketAddress address : current) {
                if (!address.isUnresolved()) {
                    resolved.put(address, List.of(address));
                }
            }
            publish(current);
            for (InetSocketAddress address : current) {
                if (address.isUnresolved()) {
                    find(address);
                    publish(current);
                }
            }
            known = resolved.keySet().containsAll(current);
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "the list of members could not be had", e);
        }
    }

    private void find(InetSocketAddress name) {
        try {
            resolved.put(
                    name,
                    Arrays.stream(InetAddress.getAllByName(name.getHostString()))
                            .map(host -> new InetSocketAddress(host, name.getPort()))
                            .toList());
            nameless.remove(name);
        } catch (UnknownHostException e) {
            System.Logger.Level level = nameless.add(name) ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG;
            LOG.log(
                    level,
                    "{0}, where another member may be, has no address; it is looked up again",
                    name.getHostString());
        }
    }

    private void publish(List<InetSocketAddress> current) {
        said = current.stream()
                .flatMap(address -> resolved.getOrDefault(address, List.of()).stream())
                .distinct()
                .toList();
    }

    /**
     * Returns whether every name has an address, and every place passes a test. The order matters: places that were
     * read before the first lookup ended are none, and a founder would believe that it has asked all.
     */
    boolean areAll(Predicate<Place> test) {
        return known && all().stream().allMatch(test);
    }

    /** Notes the address of a member, as another one that is connected told it. */
    void told(String member, InetSocketAddress address) {
        if (told.size() < MAX_PLACES || told.containsKey(member)) {
            told.put(member, address);
        }
        for (Place place : places) {
            if (place.address.equals(address) && !member.equals(place.member)) {
                place.member = null; // the address has changed hands
            }
        }
    }

    /** Returns all places that are known now. */
    List<Place> all() {
        List<InetSocketAddress> now = new ArrayList<>(said);
        now.addAll(told.values());
        if (!now.equals(wanted)) {
            Map<InetSocketAddress, Place> before = new HashMap<>();
            places.forEach(place -> before.put(place.address, place));
            places = now.stream()
                    .distinct()
                    .limit(MAX_PLACES)
                    .map(address -> before.getOrDefault(address, new Place(address)))
                    .toList();
            wanted = now;
        }
        for (Place place : places) {
            if (place.failures > RUMOUR_ATTEMPTS && !said.contains(place.address)) {
                told.values().remove(place.address);
            }
        }
        return places;
    }
}
