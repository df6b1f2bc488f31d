package io.wgfabric.lab;

import io.wgfabric.api.net.Address;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.lab.DemoClusterConsole.StepStatus;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Collects the results of the checks on the local demo cluster and prints the summary. Thread-safe. */
final class DemoClusterReport {

    record Check(String name, boolean passed, String details) {}

    /** One row of the node table in the summary. */
    record NodeRow(String name, boolean manager, List<Address> addresses, Optional<Duration> joinTime, String state) {
        private String address(boolean v4) {
            return addresses.stream()
                    .filter(address -> address.isV4() == v4)
                    .findFirst()
                    .map(Address::toString)
                    .orElse("-");
        }
    }

    private final List<Check> checks = new ArrayList<>();

    /** Records the result of a demo check and returns its details. A failed check does not abort the demo. */
    synchronized String check(String name, boolean passed, String details) {
        checks.add(new Check(name, passed, details));
        return details;
    }

    /** Runs one step of the demo. Prints one line with its duration and result, then each check that failed in it. */
    void runStep(DemoClusterConsole console, String title, Supplier<String> action) {
        int checksBefore = checks().size();
        long start = System.nanoTime();
        console.beginStep(title);
        try {
            String detail = action.get();
            List<Check> failed = checks().stream()
                    .skip(checksBefore)
                    .filter(check -> !check.passed())
                    .toList();
            if (failed.isEmpty()) {
                console.endStep(StepStatus.OK, Durations.since(start), detail);
            } else {
                console.endStep(StepStatus.FAILED, Durations.since(start), "");
                failed.forEach(check -> console.println("            " + check.name() + ": " + check.details()));
            }
        } catch (TestClusterException e) {
            console.endStep(StepStatus.FAILED, Durations.since(start), check(title, false, e.message()));
            throw e;
        }
    }

    synchronized List<Check> checks() {
        return List.copyOf(checks);
    }

    synchronized long failureCount() {
        return checks.stream().filter(check -> !check.passed()).count();
    }

    static List<String> formatNodes(List<NodeRow> nodes) {
        TextTable table = new TextTable("NODE", "ROLE", "IPV4", "IPV6", "JOIN TIME", "STATE");
        for (NodeRow node : nodes) {
            table.row(
                    node.name(),
                    node.manager() ? "manager" : "peer",
                    node.address(true),
                    node.address(false),
                    node.joinTime().map(Durations::format).orElse("-"),
                    node.state());
        }
        return table.toString().lines().toList();
    }

    void print(DemoClusterConsole console, List<NodeRow> nodes, Duration elapsed) {
        if (!nodes.isEmpty()) {
            List<String> table = formatNodes(nodes);
            console.println("\n" + console.bold(table.get(0)));
            table.stream().skip(1).forEach(console::println);
        }
        console.println("");
        long failures = failureCount();
        String duration = Durations.format(elapsed);
        String summary = failures == 0
                ? "All checks passed in " + duration
                : failures + (failures == 1 ? " check" : " checks") + " FAILED in " + duration;
        console.println(console.colorResult(failures == 0, summary));
    }
}
