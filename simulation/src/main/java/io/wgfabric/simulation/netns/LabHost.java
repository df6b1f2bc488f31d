package io.wgfabric.simulation.netns;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LocalMachine;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A machine that is a network namespace. It has a {@code /run} of its own, where userspace WireGuard keeps its sockets
 * and others their locks and buses, and its own file of names.
 */
public final class LabHost extends LocalMachine {
    private static final Pattern PACKETS = Pattern.compile("counter packets (\\d+)");

    private final String namespace;
    private final Path run;
    private volatile Address address;
    private volatile String routes = "";

    /** The process that keeps a root of this host's own; 0 while it has that of the machine. */
    private volatile long root;

    LabHost(LabNetwork network, String name, Address address) {
        super(network, name, address);
        this.address = address;
        namespace = network.id() + "-" + name;
        run = network.directory().resolve("run").resolve(name);
        // Userspace WireGuard makes this folder when it starts, and no option of it names another one.
        TestFiles.createDirectories(sockets());
        Namespaces.add(namespace);
    }

    @Override
    public Address address() {
        return address;
    }

    void setAddress(Address next) {
        logEvent("moves from " + address + " to " + next);
        address = next;
    }

    /** Returns the folder in which userspace WireGuard of this host has its sockets, as this process sees it. */
    public Path sockets() {
        return run.resolve("wireguard");
    }

    /** Returns the name that {@code ip netns} has for it. */
    public String namespace() {
        return namespace;
    }

    /** Puts the command into a session of its own, so that Ctrl-C is for the lab, which then ends its hosts itself. */
    @Override
    protected List<String> wrapCommand(List<String> command) {
        if (root != 0) {
            return Shell.args("nsenter", "-t", root, "-m", "-n", "setsid", super.wrapCommand(command));
        }
        String script = "mount --bind \"$0\" /run && exec setsid \"$@\"";
        return Shell.args("ip", "netns", "exec", namespace, "sh", "-c", script, run, super.wrapCommand(command));
    }

    @Override
    public String readFile(String file) {
        return file.startsWith(TestFiles.TEMP_DIRECTORY.toString())
                ? super.readFile(file)
                : run("cat", file).out();
    }

    /** Sets the only address that its programs find by this name from now on. */
    public void setName(String name, Address target) {
        sh("grep -v \" $1\\$\" /etc/hosts >/run/hosts; echo $2 $1 | cat /run/hosts - >/etc/hosts", name, target);
    }

    /** Gives it a copy of a file or folder of {@code /etc} that it may change; programs that start later see it. */
    public void copySettings(String name) {
        Namespaces.copySettings(namespace, name);
    }

    /** Gives it its own {@code /etc} and {@code /usr} from now on, with the files of one more package of Debian. */
    public void unpack(String name) {
        String script = """
        cd $0; mkdir layers; mount -t tmpfs tmpfs layers; cp /etc/hosts .
        for top in etc usr; do
          mkdir layers/$top layers/work-$top
          mount -t overlay overlay -o lowerdir=/$top,upperdir=layers/$top,workdir=layers/work-$top /$top
        done
        cp hosts /etc/hosts
        dpkg-deb --fsys-tarfile *.deb | tar -x --keep-directory-symlink -C /
        touch unpacked; exec sleep infinity
        """;
        // A part of systemd runs only with the version of the rest.
        String version = name.startsWith("systemd") ? "=" + sh("dpkg-query -W -f '${Version}' systemd") : "";
        Shell.runChecked("env", "-C", disk().toString(), "apt-get", "download", name + version);
        Process keeper = spawnPiped(Shell.args("sh", "-ec", script, disk()));
        Await.until(name + " is unpacked", COMMAND_TIMEOUT, () -> Files.exists(disk().resolve("unpacked")));
        root = keeper.pid();
    }

    public List<ProcessHandle> processes() {
        return Namespaces.processes(namespace);
    }

    /** Linux gives a thread a quarter more for each step of niceness; threads that start later inherit it. */
    @Override
    public void setCpuWeight(int machines) {
        long steps = Math.round(Math.log(machines) / Math.log(1.25));
        for (ProcessHandle each : processes()) {
            // A thread may end meanwhile.
            sh("renice --priority $1 -p $(ls /proc/$2/task) || :", -steps, each.pid());
        }
    }

    /** Ends all its programs and removes the fabric's interfaces, as a loss of power does. */
    public void powerOff() {
        Namespaces.kill(List.of(namespace));
        awaitExit();
        // The kernel's interfaces outlive processes.
        run("sh", "-c", "ip link delete wgf0; ip link delete wgf1");
    }

    /** Takes its line down. The default routes go with it, and are remembered. */
    @Override
    public void disconnect() {
        routes = sh("for v in 4 6; do ip -$v route show default dev eth0; done; ip link set eth0 down");
    }

    @Override
    public void reconnect() {
        sh("ip link set eth0 up");
        routes.lines().forEach(route -> sh("ip route replace $1 dev eth0", route));
    }

    /** Loads rules of nftables. */
    public void nft(String rules) {
        sh("echo \"$1\" | nft -f -", rules);
    }

    /** Returns the sum of the packet counters in a table of nftables; 0 if there is no such table. */
    public long counted(String table) {
        String listed = run("nft", "list", "table", "inet", table).out();
        return PACKETS.matcher(listed)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** Returns whether a TCP connection to a port without a listener is refused by its machine, and not dropped. */
    public boolean isRefused(Address target, int port) {
        return run("timeout", "2", "bash", "-c", "</dev/tcp/" + target + "/" + port)
                .err()
                .contains("refused");
    }
}
