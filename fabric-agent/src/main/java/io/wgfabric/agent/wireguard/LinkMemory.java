package io.wgfabric.agent.wireguard;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what {@link IpLinks} last found of the interfaces, as long as {@link LinkWatch} has heard of no change. A
 * node looks at its interfaces many times a second while pairs move, and starting a program each time costs more than
 * all else that it does. Not thread-safe.
 */
final class LinkMemory {
    /** The time after which a result is not believed any more, should a change ever go unheard. */
    static final long LIMIT_NANOS = Duration.ofMinutes(5).toNanos();

    /** The number of looks from which on there is a watch: a command that looks once or twice has no use for one. */
    private static final int LOOKS_BEFORE_WATCHING = 3;

    private final IpLinks links;
    private final LinkWatch watch;
    private final List<String> names;
    private @Nullable Seen seen;
    private int looks;

    /** @param mark the mark of the watch before the look */
    private record Seen(Map<String, IpLinks.Sight> sights, long mark, long nanos) {}

    LinkMemory(IpLinks links, LinkWatch watch, List<String> names) {
        this.links = links;
        this.watch = watch;
        this.names = List.copyOf(names);
    }

    /** Returns the last result of {@link IpLinks#look}, or a new one if the last may not be true any more. */
    Map<String, IpLinks.Sight> look() {
        looks = Math.min(looks + 1, LOOKS_BEFORE_WATCHING);
        long mark = looks < LOOKS_BEFORE_WATCHING ? LinkWatch.DEAF : watch.mark();
        long now = System.nanoTime();
        Seen known = seen;
        if (known == null || mark == LinkWatch.DEAF || known.mark() != mark || now - known.nanos() >= LIMIT_NANOS) {
            known = new Seen(links.look(names), mark, now);
            seen = known;
        }
        return known.sights();
    }

    /** Takes the result of a look that somebody else has made. */
    void begin(Map<String, IpLinks.Sight> sights) {
        seen = new Seen(sights, LinkWatch.DEAF, System.nanoTime());
        looks = 1;
    }

    /** Returns the last result, however old it is. */
    Map<String, IpLinks.Sight> last() {
        Seen known = seen;
        return known == null ? look() : known.sights();
    }

    /** Forgets the last result after a change of one's own, of which the watch may hear later. */
    void forget() {
        seen = null;
    }

    void stop() {
        forget();
        looks = 0;
        watch.stop();
    }
}
