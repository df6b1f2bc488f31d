package io.wgfabric.simulation.cluster;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.manager.server.ServerSettings;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.Flow;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.LocalMachine;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.ProcessUse;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Trees;
import io.wgfabric.simulation.netns.LabHost;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A manager or a peer of a {@link FabricCluster}, on a machine of its own. It keeps its data when its program is killed
 * and started again. Blocking; thread-safe, one fault at a time.
 */
public final class FabricNode {
    /** The interface of the main plane. */
    public static final String INTERFACE = "wgf0";

    private static final Pattern SERVES =
            Pattern.compile("is up\\.|has joined cluster|serves again|Joined cluster|starts again");

    private final Machine machine;
    private final boolean manager;
    private final FabricCluster.Plan plan;
    private volatile String name;
    private int lives = 1;
    private volatile List<Address> addresses = List.of();
    private volatile Instant started = Instant.EPOCH;
    private volatile String timesFile = "";

    FabricNode(Machine machine, boolean manager, FabricCluster.Plan plan) {
        this.machine = machine;
        this.manager = manager;
        this.plan = plan;
        name = machine.name();
        if (machine instanceof LocalMachine local && !isEmbedded()) {
            local.install(
                    plan.launcher == null ? Jvm.fabric(plan.java) : Jvm.launcher(plan.launcher.toString(), List.of()));
        }
    }

    /** Returns its name in the cluster. */
    public String name() {
        return name;
    }

    public boolean isManager() {
        return manager;
    }

    public Machine machine() {
        return machine;
    }

    /** Returns its machine, which must be a process or a network namespace. */
    public LocalMachine local() {
        return (LocalMachine) machine;
    }

    /** Returns its machine, which must be a network namespace. */
    public LabHost host() {
        return (LabHost) machine;
    }

    /** Returns its address below the overlay. */
    public Address address() {
        return machine.address();
    }

    /** Returns {@code HOST:PORT} of a manager's REST interface. */
    public String api() {
        return address() + ":" + ServerSettings.DEFAULT_PORT;
    }

    /**
     * Starts it as a new node, and does not wait for it.
     *
     * @param token null for a manager that founds the cluster
     * @param options more options of the command
     */
    public void begin(@Nullable JoinToken token, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        if (manager && !arguments.contains("--advertise")) {
            arguments.addAll(Shell.words("--advertise", address()));
        }
        if (manager && plan.engine == FabricCluster.Engine.PROCESS) {
            arguments.addAll(Shell.words("--bind", address()));
        }
        if (manager && !plan.hasTunnels()) {
            arguments.add("--no-tunnel");
        }
        Map<String, String> environment = token == null ? Map.of() : Map.of("FABRIC_TOKEN", token.text());
        machine.start(environment, Shell.words(noun(), token == null ? "init" : "join", "--name", name, arguments));
        started = Instant.now();
    }

    private boolean isEmbedded() {
        return manager && plan.member != null;
    }

    private String noun() {
        return manager ? "server" : "peer";
    }

    /** Starts it again from its disk, and does not wait for it: no manager serves before a majority does. */
    public void resume(String... options) {
        machine.start(Map.of(), Shell.words(isEmbedded() ? List.of() : List.of(noun(), "run"), List.of(options)));
    }

    /** Starts it again after {@link #kill}, and returns once it is up. */
    public void restart() {
        resume();
        awaitUp();
    }

    /**
     * Waits until its program says that it serves, and its tunnel has addresses.
     *
     * @throws NodeFailure if the program ends, or that takes longer than three minutes
     */
    public void awaitUp() {
        Pattern serves = isEmbedded() ? plan.serves : SERVES;
        boolean inTime = Await.holds(
                Await.LIMIT,
                () -> !isRunning()
                        || (serves.matcher(machine.output()).find()
                                && (isEmbedded()
                                        || !plan.hasTunnels()
                                        || !overlay().isEmpty())));
        OptionalInt status = machine.exitStatus();
        if (!inTime || status.isPresent()) {
            String how = status.isPresent() ? "ended with exit status " + status.getAsInt() : "does not come up";
            throw new NodeFailure(this, how + ": " + String.join("", lastWords(1)));
        }
    }

    /** Empties its disk. The node that begins on its machine next has another name. */
    public synchronized void wipe() {
        local().note("the disk is empty now");
        Trees.delete(local().data());
        name = machine.name() + "-" + ++lives;
        addresses = List.of();
    }

    /** Returns the last lines that its program has printed since its start. */
    public List<String> lastWords(int count) {
        List<String> lines =
                machine.output().lines().filter(line -> !line.isBlank()).toList();
        return lines.subList(Math.max(0, lines.size() - count), lines.size());
    }

    /**
     * Runs a {@code fabric} command on its machine, with its own credential, and returns what that prints.
     *
     * @throws LabException if it fails
     */
    public String fabric(Object... arguments) {
        Shell.Result result = machine.runProgram(Shell.words(arguments));
        if (!result.ok()) {
            throw new LabException(
                    "'fabric " + Shell.words(arguments).get(0) + "' on " + this + " failed: " + result.reason());
        }
        return result.out();
    }

    /** Runs a {@code fabric} command that answers in JSON: {@code ask("node", "list")}. A manager asks itself first. */
    public JsonNode ask(String... arguments) {
        return RestClient.tree(fabric(List.of(arguments), "-o", "json"));
    }

    /** Returns its overlay addresses, as they are on its WireGuard interfaces now; empty while it has none. */
    public List<Address> overlay() {
        return machine.interfaces().stream()
                .filter(each -> each.name().startsWith("wgf"))
                .flatMap(each -> each.addresses().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns its overlay address of IPv4; the first call waits until it has one. */
    public Address v4() {
        return known(true);
    }

    /** Returns its overlay address of IPv6; the first call waits until it has one. */
    public Address v6() {
        return known(false);
    }

    private Address known(boolean v4) {
        return Await.value(this + " has an overlay address", () -> {
            if (addresses.size() < 2) {
                addresses = overlay();
            }
            return addresses.stream().filter(address -> address.isV4() == v4).findFirst();
        });
    }

    /** Returns the public key of its main plane; empty while it has none. */
    public String key() {
        return run("wg", "show", INTERFACE, "public-key").out().strip();
    }

    /** Returns the networks that it sends straight to another node on the main plane. */
    public List<Prefix> allowed(FabricNode other) {
        String entry = other.key() + "\t";
        return run("wg", "show", INTERFACE, "allowed-ips")
                .out()
                .lines()
                .filter(line -> line.startsWith(entry) && !line.endsWith("(none)"))
                .flatMap(line -> Stream.of(line.substring(entry.length()).split(" ", -1)))
                .map(Prefix::parse)
                .toList();
    }

    /** Returns whether it sends packets for another node straight there, and not through a relay. */
    public boolean isDirect(FabricNode other) {
        return allowed(other).contains(other.v4().toPrefix());
    }

    /** Starts to send echo requests. */
    public Flow echo(Address target, Duration interval) {
        return new Flow(machine, target, interval);
    }

    public Flow echo(Address target) {
        return echo(target, Flow.INTERVAL);
    }

    void watchJoin(List<Address> targets) {
        try {
            timesFile = JoinTimes.watch(machine, targets);
        } catch (LabException e) {
            // The peer was refused and has ended: the caller hears that reason, and there are no times.
        }
    }

    /** Returns the times of a peer's join, once every node that it asked has answered. */
    public JoinTimes joinTimes() {
        return Await.value(this + " has joined, with an answer", () -> JoinTimes.parse(machine.read(timesFile)));
    }

    /** Returns when it began as a new node. */
    public Instant started() {
        return started;
    }

    /** Returns its processes, {@code java} and {@code wireguard-go} among them. */
    public List<ProcessUse> processes() {
        return ProcessUse.on(machine);
    }

    // The rest is done by its machine, which says what each means.

    public Shell.Result run(String... command) {
        return machine.run(command);
    }

    public Shell.Result require(String... command) {
        return machine.require(command);
    }

    public Set<Address> unreachable(Collection<Address> targets) {
        return machine.unreachable(targets);
    }

    public boolean reaches(Address... targets) {
        return machine.reaches(targets);
    }

    public boolean isRunning() {
        return machine.isRunning();
    }

    public void favour(int peers) {
        machine.favour(peers);
    }

    public void kill() {
        machine.kill();
    }

    public void pause() {
        machine.pause();
    }

    public void unpause() {
        machine.unpause();
    }

    public void cut() {
        machine.cut();
    }

    public void heal() {
        machine.heal();
    }

    @Override
    public String toString() {
        return name;
    }
}
