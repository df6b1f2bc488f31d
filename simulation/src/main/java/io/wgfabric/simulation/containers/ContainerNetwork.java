package io.wgfabric.simulation.containers;

import io.wgfabric.api.Role;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.Network;
import io.wgfabric.simulation.machine.Parallel;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Trees;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.opentest4j.TestAbortedException;

/**
 * A network of containers on this machine's engine. It needs the images that {@code deploy/images/build} makes. What a
 * killed process left is removed by the next one.
 */
public final class ContainerNetwork extends Network {
    private static final AtomicInteger NUMBER = new AtomicInteger();

    private final String id = "wgfabric-" + ProcessHandle.current().pid() + "-" + NUMBER.incrementAndGet();
    private final Bridge underlay = Bridge.create(id, Engine.labels(id));
    private final List<ContainerMachine> machines = new ArrayList<>();
    private final String tag;
    private final boolean privileged;

    private ContainerNetwork(String tag, boolean privileged, Path logs) {
        super(logs);
        this.tag = tag;
        this.privileged = privileged;
        closeAtExit();
    }

    /**
     * Opens a network for the images with this tag.
     *
     * @param say gets a line about what is removed or refused
     * @throws LabException if there is no engine, or it lacks an image
     */
    public static Network open(String tag, Privilege privilege, Path logs, Consumer<String> say) {
        whyNot(tag).ifPresent(why -> {
            throw new LabException(why);
        });
        if (Engine.sweep() > 0) {
            say.accept("removed the containers of a process that had been killed");
        }
        boolean refused = privilege == Privilege.AUTO && !Engine.grantsPrivileged(image(Role.PEER, tag));
        if (refused) {
            say.accept("the engine refuses privileged containers: nodes get " + Privilege.NET_ADMIN);
        }
        return new ContainerNetwork(tag, privilege != Privilege.NET_ADMIN && !refused, logs);
    }

    /** Returns the reason why there can be no such network here; empty if there can be one. */
    public static Optional<String> whyNot(String tag) {
        return Engine.whyNot(List.of(image(Role.MGMT, tag), image(Role.PEER, tag)));
    }

    /** Skips the test that calls it, and says why; with {@code -Dfabric.engine=required} it fails instead. */
    public static void skip(String why) {
        if ("required".equals(System.getProperty("fabric.engine"))) {
            throw new LabException(why);
        }
        System.out.println("skipped: " + why);
        throw new TestAbortedException(why);
    }

    private static String image(Role role, String tag) {
        return "wireguard-fabric/" + (role == Role.MGMT ? "manager:" : "agent:") + tag;
    }

    String image(Role role) {
        return image(role, tag);
    }

    Bridge underlay() {
        return underlay;
    }

    boolean isPrivileged() {
        return privileged;
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public synchronized Machine add(String name, Role role, int number) {
        requireOpen();
        ContainerMachine machine = new ContainerMachine(this, name, role, address(underlay.subnet(), role, number));
        machines.add(machine);
        return machine;
    }

    @Override
    protected void removeMachines() {
        Parallel.map(machines, each -> Trees.write(logs().resolve(each + ".log"), each.remove()));
        // Another thread may have been about to start one.
        Engine.removeContainers(id);
        underlay.close();
    }

    @Override
    public List<String> leftovers() {
        return Shell.words(Engine.namesOf(id), super.leftovers());
    }
}
