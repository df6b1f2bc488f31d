package io.wgfabric.simulation;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A manager or peer of a {@link FabricCluster}. Its data survives a kill and restart. Methods block, are thread-safe and
 * throw {@link TestClusterException} if they fail. Inject only one fault into a node at a time.
 */
public final class FabricNode {
    private final NodeDriver driver;

    FabricNode(NodeDriver driver) {
        this.driver = driver;
    }

    NodeDriver driver() {
        return driver;
    }

    /** Returns the name: {@code m1}, {@code m2} and so on for managers, and {@code p1} and so on for peers. */
    public String name() {
        return driver.name();
    }

    /** Returns the underlay address. */
    public Address address() {
        return driver.address();
    }

    /** Returns the IPv4 overlay address. The first call waits until one is assigned. */
    public Address v4() {
        return driver.v4();
    }

    /** Returns the IPv6 overlay address. The first call waits until one is assigned. */
    public Address v6() {
        return driver.v6();
    }

    /** Returns whether the node's process is running. */
    public boolean isRunning() {
        return driver.isRunning();
    }

    /** Kills the node's process with SIGKILL and waits for it to exit. */
    public void kill() {
        driver.kill();
    }

    /** Restarts the node after {@link #kill} and waits until it is ready. */
    public void restart() {
        driver.restart();
    }

    /** Freezes the node's process to simulate a hang. Its connections stay open. */
    public void pause() {
        driver.pause();
    }

    /** Resumes the node after {@link #pause}. */
    public void unpause() {
        driver.unpause();
    }

    /** Cuts the node off from the underlay network. */
    public void disconnect() {
        driver.disconnect();
    }

    /** Reconnects the node after {@link #disconnect}, with the same address. */
    public void reconnect() {
        driver.reconnect();
    }

    /** Returns whether all targets answer a ping from this node. */
    public boolean reaches(Address... targets) {
        return driver.reaches(targets);
    }

    /** Starts to ping a target every 20 ms, to measure packet loss. */
    public RunningPing startPing(Address target) {
        return driver.startPing(target);
    }

    /** Returns how long this peer took to join and to ping a manager. Not available for managers. */
    public JoinTimings joinTimings() {
        return driver.joinTimings();
    }

    /** Runs a program on the node's host and returns its standard output. Throws unless it exits with status 0. */
    public String run(String... command) {
        return driver.runChecked(command).out();
    }

    /** Runs a {@code fabric} command on this node, such as {@code peer status}, and returns its JSON output. */
    public JsonNode runCliJson(String... arguments) {
        return driver.runCliJson(arguments);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FabricNode node && driver.equals(node.driver);
    }

    @Override
    public int hashCode() {
        return driver.hashCode();
    }

    @Override
    public String toString() {
        return name();
    }
}
