package io.wgfabric.simulation.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.InternalServerErrorException;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Device;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.Shell;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.output.FrameConsumerResultCallback;
import org.testcontainers.containers.output.OutputFrame;
import org.testcontainers.containers.output.ToStringConsumer;
import org.testcontainers.containers.startupcheck.StartupCheckStrategy;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/** A machine that is a container. Its program is the image's, and when that is killed all other processes end too. */
final class ContainerMachine extends Machine {
    /** The processor weight of a container by the engine's default. */
    private static final int CPU_SHARES = 1024;

    /** The weight of a manager. A hundred nodes here stand for as many machines, and each manager has its own. */
    private static final int MANAGER_WEIGHT = 16;

    private static final int PAUSES = 10;
    private static final String TOKEN_FILE = "/run/fabric/token";
    private static final int OWNER_READS = 0400;
    private static final String TUN = "/dev/net/tun";

    /**
     * The kernel settings of a node, which a container may not write itself. IPv6 is off in a container unless its
     * network has it. The overlay's paths are not the underlay's, hence the loose check of sources (RFC 3704 section
     * 2.4); managers relay, hence the forwarding.
     */
    private static final Map<String, String> SETTINGS = Map.of(
            "net.ipv6.conf.all.disable_ipv6", "0",
            "net.ipv6.conf.default.disable_ipv6", "0",
            "net.ipv4.conf.all.rp_filter", "2",
            "net.ipv4.ip_forward", "1",
            "net.ipv6.conf.all.forwarding", "1");

    /** This lock is held while a command runs in the open shell. */
    private final ReentrantLock turn = new ReentrantLock();

    private final GenericContainer<?> container;
    private final Bridge underlay;
    private final Address address;
    private volatile @Nullable OpenShell shell;
    private volatile int printedBefore;

    ContainerMachine(ContainerNetwork network, String name, Role role, Address address) {
        super(name, "/tmp/lab");
        this.address = address;
        underlay = network.underlay();
        container = new GenericContainer<>(DockerImageName.parse(network.image(role)));
        container
                .withImagePullPolicy(whatever -> false)
                .withLabels(Engine.labels(network.id()))
                .withEnv("FABRIC_NAME", name)
                .withEnv("FABRIC_ADVERTISE", address.toString())
                .withStartupCheckStrategy(new Unchecked());
        container.withCreateContainerCmdModifier(command -> {
            HostConfig host = HostConfig.newHostConfig()
                    .withNetworkMode(underlay.id())
                    .withSysctls(SETTINGS)
                    .withCpuShares((role == Role.MGMT ? MANAGER_WEIGHT : 1) * CPU_SHARES);
            if (network.isPrivileged()) {
                host.withPrivileged(true);
            } else {
                host.withCapAdd(Capability.NET_ADMIN).withDevices(new Device("rwm", TUN, TUN));
            }
            // Nobody asks for the nodes' health here, and a hundred checks would load the machine.
            command.withHostConfig(host)
                    .withHealthcheck(new HealthCheck().withTest(List.of("NONE")))
                    .withHostName(name)
                    .withName(network.id() + "-" + name)
                    .withIpv4Address(address.toString());
        });
    }

    /** Keeps Testcontainers from removing a container whose program has ended: the test wants to read why it did. */
    private static final class Unchecked extends StartupCheckStrategy {
        @Override
        public StartupStatus checkStartupState(DockerClient engine, String id) {
            return StartupStatus.SUCCESSFUL;
        }
    }

    @Override
    public Address address() {
        return address;
    }

    /**
     * Starts the image as users do, without the arguments: it founds, joins or goes on by its token and its disk. The
     * token is in a file that only root of the container reads, so it is in none of the engine's answers.
     */
    @Override
    public void start(Map<String, String> environment, List<String> arguments) {
        if (container.getContainerId() != null) {
            printedBefore = container.getLogs().length();
            Engine.client().startContainerCmd(container.getContainerId()).exec();
            return;
        }
        String token = environment.get("FABRIC_TOKEN");
        if (token != null) {
            container
                    .withCopyToContainer(Transferable.of(token, OWNER_READS), TOKEN_FILE)
                    .withEnv("FABRIC_TOKEN_FILE", TOKEN_FILE);
        }
        try {
            container.start();
        } catch (ContainerLaunchException e) {
            throw new LabException("the engine does not start " + this + ": " + e.getMessage(), e);
        }
    }

    @Override
    public OptionalInt exitStatus() {
        if (container.getContainerId() == null) {
            return OptionalInt.of(0);
        }
        InspectContainerResponse.ContainerState state =
                container.getCurrentContainerInfo().getState();
        Long status = Boolean.TRUE.equals(state.getRunning()) ? null : state.getExitCodeLong();
        return status == null ? OptionalInt.empty() : OptionalInt.of(status.intValue());
    }

    @Override
    public long pid() {
        return 1;
    }

    @Override
    public String output() {
        return container.getLogs().substring(printedBefore);
    }

    @Override
    public String read(String file) {
        return run("cat", file).out();
    }

    @Override
    public Shell.Result runProgram(List<String> arguments) {
        return exec("fabric", Shell.words("fabric", arguments));
    }

    /** Runs a program in the shell that stays open; while that is busy, in a process of its own. */
    @Override
    public Shell.Result run(List<String> command) {
        if (!turn.tryLock()) {
            return exec("root", command);
        }
        try {
            OpenShell open = shell;
            if (open == null || !open.isOpen()) {
                open = OpenShell.in(Engine.client(), container.getContainerId());
                shell = open;
            }
            return open.run(command).get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            closeShell();
            throw overdue(command);
        } catch (DockerException | IOException | ExecutionException e) {
            closeShell();
            throw new LabException("cannot run '" + command.get(0) + "' on " + this + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            closeShell();
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", e);
        } finally {
            turn.unlock();
        }
    }

    private void closeShell() {
        OpenShell open = shell;
        shell = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                // The shell has ended already, which is all that is wanted.
            }
        }
    }

    private LabException overdue(List<String> command) {
        return new LabException("'" + command.get(0) + "' on " + this + " did not end in " + LIMIT.toSeconds() + " s");
    }

    /**
     * Runs a program in the container to its end.
     *
     * @throws LabException if the container does not run, or the program does not end within the limit
     */
    private Shell.Result exec(String user, List<String> command) {
        ToStringConsumer out = new ToStringConsumer();
        ToStringConsumer err = new ToStringConsumer();
        try (FrameConsumerResultCallback frames = new FrameConsumerResultCallback()) {
            frames.addConsumer(OutputFrame.OutputType.STDOUT, out);
            frames.addConsumer(OutputFrame.OutputType.STDERR, err);
            String exec = Engine.client()
                    .execCreateCmd(container.getContainerId())
                    .withAttachStdout(true)
                    .withAttachStderr(true)
                    .withUser(user)
                    .withCmd(command.toArray(String[]::new))
                    .exec()
                    .getId();
            if (!Engine.client()
                    .execStartCmd(exec)
                    .exec(frames)
                    .awaitCompletion(LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw overdue(command);
            }
            Long status = Engine.client().inspectExecCmd(exec).exec().getExitCodeLong();
            return new Shell.Result(status == null ? -1 : status.intValue(), out.toUtf8String(), err.toUtf8String());
        } catch (DockerException | IOException e) {
            throw new LabException("cannot run '" + command.get(0) + "' on " + this + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", e);
        }
    }

    /** Freezes its processes, as if it hung; its connections stay open. */
    @Override
    public void pause() {
        closeShell();
        for (int left = PAUSES; left > 0; left--) {
            try {
                Engine.client().pauseContainerCmd(container.getContainerId()).exec();
                return;
            } catch (InternalServerErrorException e) {
                // On a busy machine the kernel needs longer, and the engine gives up after a third of a second.
                if (left == 1 || !String.valueOf(e.getMessage()).contains("unable to freeze")) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void unpause() {
        Engine.client().unpauseContainerCmd(container.getContainerId()).exec();
    }

    @Override
    public void kill() {
        closeShell();
        Engine.client().killContainerCmd(container.getContainerId()).exec();
        awaitEnd();
    }

    @Override
    public void cut() {
        underlay.disconnect(container.getContainerId());
    }

    @Override
    public void heal() {
        underlay.connect(container.getContainerId(), address);
    }

    @Override
    public void favour(int machines) {
        Engine.client()
                .updateContainerCmd(container.getContainerId())
                .withCpuShares(machines * CPU_SHARES)
                .exec();
    }

    /** Removes the container, and returns all that it has printed. */
    String remove() {
        closeShell();
        String printed = container.getLogs();
        container.stop();
        return printed;
    }
}
