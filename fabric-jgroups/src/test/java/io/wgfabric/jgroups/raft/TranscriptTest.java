package io.wgfabric.jgroups.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tells the stories in {@code src/test/resources/transcripts}. A line that begins with {@code >} is done to the cores,
 * and the indented lines after it are what they must do then. {@code -Dtranscripts.write=true} writes those anew.
 */
final class TranscriptTest {
    private static final RaftSettings SETTINGS = RaftSettings.standard().withFixedTiming(300, 60);

    private record Letter(String from, Effects.Send send) {}

    private final Map<String, RaftCore> cores = new TreeMap<>();
    private final Map<String, String> states = new HashMap<>();
    private final Set<String> pulled = new HashSet<>();
    private final Queue<Letter> letters = new ArrayDeque<>();
    private final StringBuilder told = new StringBuilder();
    private long now;
    private boolean quiet;

    @ParameterizedTest
    @ValueSource(strings = {"election", "lost-leader", "change-of-members"})
    void coresDoWhatTheTranscriptSays(String name) throws IOException {
        Path file = Path.of("src/test/resources/transcripts", name + ".txt");
        Files.readString(file).lines().filter(line -> !line.startsWith(" ")).forEach(line -> {
            told.append(line).append('\n');
            quiet = line.endsWith(" quietly");
            if (line.startsWith("> ")) {
                act(line.split(" ", -1));
            }
        });
        if (Boolean.getBoolean("transcripts.write")) {
            Files.writeString(file, told);
        }
        assertEquals(Files.readString(file), told.toString());
    }

    private void act(String[] words) {
        String id = words.length > 2 ? words[2] : "";
        switch (words[1]) {
            case "found" -> {
                List<String> voters = List.of(id.split(",", -1));
                List<Entry> log = List.of(Entry.configuration(1, 1, Configuration.of(voters)));
                voters.forEach(voter -> start(voter, new Restored(1, null, false, SnapshotMeta.NONE, 0, 0, 0, log, 1)));
            }
            case "start-empty" -> start(id, Restored.nothing());
            case "wait" -> now += Long.parseLong(id);
            case "tick" -> step(id);
            case "propose" -> step(id, new RaftEvent.Propose(core(id).term(), id, 1, now, new byte[1]));
            case "read" -> step(id, new RaftEvent.Read(id, "read"));
            case "add", "remove" ->
                step(words[4], new RaftEvent.Change(id, words[1].equals("add"), words[1] + " " + id));
            case "pull" -> pulled.add(id);
            case "heal" -> pulled.clear();
            case "deliver" -> deliver();
            default -> throw new IllegalArgumentException("no such step: " + words[1]);
        }
    }

    private RaftCore core(String id) {
        return Objects.requireNonNull(cores.get(id), id);
    }

    /** Starts a core. The later its name, the longer it waits for a leader. */
    private void start(String id, Restored disk) {
        cores.put(id, new RaftCore(id, SETTINGS, bound -> bound * (id.charAt(0) - 'a') / 4, disk));
        cores.keySet().forEach(each -> step(each, new RaftEvent.Connected(Set.copyOf(cores.keySet()))));
    }

    private void deliver() {
        for (Letter letter = letters.poll(); letter != null; letter = letters.poll()) {
            Effects.Send send = letter.send();
            if (!pulled.contains(letter.from()) && !pulled.contains(send.to())) {
                String text =
                        send.message().toString().replaceAll("Entry\\[index=(\\d+), term=(\\d+).*?@\\w+]", "$1/$2");
                tell(letter.from() + " -> " + send.to() + " "
                        + text.replaceAll(", (round=0|hint=0|(pre|transfer)=false)", ""));
                step(send.to(), new RaftEvent.Received(letter.from(), send.message()));
            }
        }
    }

    private void step(String id, RaftEvent... events) {
        RaftCore core = core(id);
        Effects effects = core.step(now, List.of(events));
        Optional.ofNullable(effects.hardState())
                .ifPresent(hard -> tell(id + " syncs term " + hard.term() + ", vote " + hard.vote()));
        effects.entries()
                .forEach(entry -> tell(id + " syncs " + entry.index() + "/" + entry.term() + " " + entry.kind()));
        String state = core.role() + " in term " + core.term() + ", commit " + core.commit() + ", voters "
                + core.configuration().voters();
        if (!state.equals(states.put(id, state))) {
            tell(id + " is " + state);
        }
        effects.answers()
                .forEach(answer ->
                        tell(id + " answers '" + answer.token() + "': " + Objects.toString(answer.refusal(), "done")));
        Stream.concat(effects.early().stream(), effects.messages().stream())
                .forEach(send -> letters.add(new Letter(id, send)));
        if (!effects.entries().isEmpty()) {
            step(id, new RaftEvent.Persisted(core.lastIndex()));
        }
    }

    private void tell(String line) {
        told.append(quiet ? "" : "    " + line + "\n");
    }
}
