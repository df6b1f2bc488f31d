package io.wgfabric.raft.consensus;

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
 * Replays the Raft scenarios in {@code src/test/resources/transcripts}. A line that starts with {@code >} is a command,
 * and the indented lines after it are the expected output. Run with {@code -Dtranscripts.write=true} to regenerate the
 * output.
 */
final class RaftScriptedScenarioTest {
    private static final RaftSettings SETTINGS = RaftSettings.defaults().withFixedTiming(300, 60);

    private record Envelope(String from, RaftStepOutput.OutboundMessage send) {}

    private final Map<String, RaftCore> cores = new TreeMap<>();
    private final Map<String, String> states = new HashMap<>();
    private final Set<String> isolated = new HashSet<>();
    private final Queue<Envelope> inFlight = new ArrayDeque<>();
    private final StringBuilder output = new StringBuilder();
    private long now;
    private boolean quiet;

    @ParameterizedTest
    @ValueSource(strings = {"election", "lost-leader", "change-of-members"})
    void behaviorMatchesTranscript(String name) throws IOException {
        Path file = Path.of("src/test/resources/transcripts", name + ".txt");
        Files.readString(file).lines().filter(line -> !line.startsWith(" ")).forEach(line -> {
            output.append(line).append('\n');
            quiet = line.endsWith(" quietly");
            if (line.startsWith("> ")) {
                execute(line.split(" ", -1));
            }
        });
        if (Boolean.getBoolean("transcripts.write")) {
            Files.writeString(file, output);
        }
        assertEquals(Files.readString(file), output.toString());
    }

    private void execute(String[] words) {
        String id = words.length > 2 ? words[2] : "";
        switch (words[1]) {
            case "found" -> {
                List<String> voters = List.of(id.split(",", -1));
                voters.forEach(voter -> start(voter, InMemoryRaftCluster.initialState(voters)));
            }
            case "start-empty" -> start(id, PersistentRaftState.empty());
            case "wait" -> now += Long.parseLong(id);
            case "tick" -> step(id);
            case "propose" -> step(id, new RaftEvent.Proposal(core(id).term(), id, 1, now, new byte[1]));
            case "read" -> step(id, new RaftEvent.ReadIndexRequest(id, "read"));
            case "add", "remove" ->
                step(words[4], new RaftEvent.MembershipChange(id, words[1].equals("add"), words[1] + " " + id));
            case "pull" -> isolated.add(id);
            case "heal" -> isolated.clear();
            case "deliver" -> deliver();
            default -> throw new IllegalArgumentException("unknown transcript command: " + words[1]);
        }
    }

    private RaftCore core(String id) {
        return Objects.requireNonNull(cores.get(id), id);
    }

    /** Starts the Raft core of one member. Members later in the alphabet get longer election timeouts. */
    private void start(String id, PersistentRaftState state) {
        cores.put(id, new RaftCore(id, SETTINGS, bound -> bound * (id.charAt(0) - 'a') / 4, state));
        cores.keySet().forEach(member -> step(member, new RaftEvent.ConnectivityChanged(Set.copyOf(cores.keySet()))));
    }

    private void deliver() {
        for (Envelope envelope = inFlight.poll(); envelope != null; envelope = inFlight.poll()) {
            RaftStepOutput.OutboundMessage send = envelope.send();
            if (!isolated.contains(envelope.from()) && !isolated.contains(send.to())) {
                String text =
                        send.message().toString().replaceAll("RaftEntry\\[index=(\\d+), term=(\\d+).*?@\\w+]", "$1/$2");
                print(envelope.from() + " -> " + send.to() + " "
                        + text.replaceAll(", (round=0|hint=0|(pre|transfer|idle)=false)", ""));
                step(send.to(), new RaftEvent.MessageReceived(envelope.from(), send.message()));
            }
        }
    }

    private void step(String id, RaftEvent... events) {
        RaftCore core = core(id);
        RaftStepOutput effects = core.step(now, List.of(events));
        Optional.ofNullable(effects.hardState())
                .ifPresent(hardState -> print(id + " syncs term " + hardState.term() + ", vote " + hardState.vote()));
        effects.entries()
                .forEach(entry -> print(id + " syncs " + entry.index() + "/" + entry.term() + " " + entry.kind()));
        String state = core.role() + " in term " + core.term() + ", commit " + core.commitIndex() + ", voters "
                + core.configuration().voters();
        if (!state.equals(states.put(id, state))) {
            print(id + " is " + state);
        }
        effects.queryResults()
                .forEach(result -> print(
                        id + " answers '" + result.token() + "': " + Objects.toString(result.rejectReason(), "done")));
        Stream.concat(effects.earlyMessages().stream(), effects.messages().stream())
                .forEach(send -> inFlight.add(new Envelope(id, send)));
        if (!effects.entries().isEmpty()) {
            step(id, new RaftEvent.LogPersisted(core.lastIndex()));
        }
    }

    private void print(String line) {
        output.append(quiet ? "" : "    " + line + "\n");
    }
}
