package io.wgfabric.simulation.internal.netns;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.LocalTestHost;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A test machine backed by a Linux network namespace, with a private {@code /etc/hosts} and {@code /run}. */
public final class NamespaceTestHost extends LocalTestHost {
    private static final Pattern PACKET_COUNTER = Pattern.compile("counter packets (\\d+)");

    private final String namespace;
    private final Path runDirectory;
    private volatile Address address;
    private volatile String savedRoutes = "";

    /** The PID of the process that keeps this host's overlayfs mounts alive. Zero if there is no such process. */
    private volatile long overlayPid;

    NamespaceTestHost(NamespaceNetwork network, String name, Address address) {
        super(network, name, address);
        this.address = address;
        namespace = network.id() + "-" + name;
        runDirectory = network.directory().resolve("run").resolve(name);
        // Userspace WireGuard creates this directory at startup and has no option to change its location.
        TestFileUtils.createDirectories(socketDirectory());
        NetworkNamespaceManager.add(namespace);
    }

    @Override
    public Address address() {
        return address;
    }

    void setAddress(Address newAddress) {
        logEvent("Address changed from " + address + " to " + newAddress);
        address = newAddress;
    }

    /** Returns the directory of this host's userspace WireGuard sockets, as seen from this JVM. */
    public Path socketDirectory() {
        return runDirectory.resolve("wireguard");
    }

    /** Returns the name of the namespace, as shown by {@code ip netns}. */
    public String namespace() {
        return namespace;
    }

    /** Wraps a command to run in this host's network namespace. A new session shields the command from Ctrl-C. */
    @Override
    protected List<String> wrapCommand(List<String> command) {
        return foregroundCommand(ExternalCommandRunner.args("setsid", command));
    }

    /** Wraps a command to run on this host with the caller's terminal. */
    public List<String> foregroundCommand(List<String> command) {
        if (overlayPid != 0) {
            return ExternalCommandRunner.args("nsenter", "-t", overlayPid, "-m", "-n", super.wrapCommand(command));
        }
        String script = "mount --bind \"$0\" /run && exec \"$@\"";
        return ExternalCommandRunner.args(
                "ip", "netns", "exec", namespace, "sh", "-c", script, runDirectory, super.wrapCommand(command));
    }

    @Override
    public String readFile(String file) {
        return file.startsWith(TestFileUtils.TEMP_DIRECTORY.toString())
                ? super.readFile(file)
                : run("cat", file).out();
    }

    /** Maps a host name to a single address in this host's {@code /etc/hosts}. */
    public void setHostsEntry(String name, Address target) {
        sh("grep -v \" $1\\$\" /etc/hosts >/run/hosts; echo $2 $1 | cat /run/hosts - >/etc/hosts", name, target);
    }

    /**
     * Gives this host a private, writable copy of an {@code /etc} file or directory. Only processes started later see
     * the copy.
     */
    public void copyEtcEntry(String name) {
        NetworkNamespaceManager.copyEtcEntry(namespace, name);
    }

    /**
     * Installs a Debian package on this simulated host only. It is unpacked into private overlay mounts of {@code /etc}
     * and {@code /usr}, which later commands use.
     */
    public void installPackage(String name) {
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
        // A systemd component must match the installed systemd version.
        String version = name.startsWith("systemd") ? "=" + sh("dpkg-query -W -f '${Version}' systemd") : "";
        ExternalCommandRunner.runChecked("env", "-C", disk().toString(), "apt-get", "download", name + version);
        Process holder = spawnPiped(ExternalCommandRunner.args("sh", "-ec", script, disk()));
        Await.until(
                "package " + name + " to be unpacked", COMMAND_TIMEOUT, () -> Files.exists(disk().resolve("unpacked")));
        overlayPid = holder.pid();
    }

    public List<ProcessHandle> processes() {
        return NetworkNamespaceManager.processes(namespace);
    }

    // Each nice level changes a thread's CPU share by a factor of 1.25, and new threads inherit it.
    @Override
    public void setCpuWeight(int weight) {
        long steps = Math.round(Math.log(weight) / Math.log(1.25));
        for (ProcessHandle process : processes()) {
            // A thread may exit in the meantime.
            sh("renice --priority $1 -p $(ls /proc/$2/task) || :", -steps, process.pid());
        }
    }

    /** Simulates a power failure by killing all processes and deleting the WireGuard interfaces. */
    public void powerOff() {
        NetworkNamespaceManager.killProcesses(List.of(namespace));
        awaitExit();
        // Kernel WireGuard interfaces outlive the processes that created them.
        run("sh", "-c", "ip link delete wgf0; ip link delete wgf1");
    }

    /** Takes this host's network interface down. Saves the default routes first, because the kernel removes them. */
    @Override
    public void disconnect() {
        savedRoutes = sh("for v in 4 6; do ip -$v route show default dev eth0; done; ip link set eth0 down");
    }

    @Override
    public void reconnect() {
        sh("ip link set eth0 up");
        savedRoutes.lines().forEach(route -> sh("ip route replace $1 dev eth0", route));
    }

    public void nft(String rules) {
        sh("echo \"$1\" | nft -f -", rules);
    }

    /** Returns the sum of the packet counters in an nftables table, or 0 if the table does not exist. */
    public long countedPackets(String table) {
        String output = run("nft", "list", "table", "inet", table).out();
        return PACKET_COUNTER
                .matcher(output)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** Returns whether a TCP connection to a closed port is refused rather than silently dropped. */
    public boolean isConnectionRefused(Address target, int port) {
        return run("timeout", "2", "bash", "-c", "</dev/tcp/" + target + "/" + port)
                .err()
                .contains("refused");
    }
}
