package io.wgfabric.cli.doctor;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.mesh.MeshApi.ProbeOutcome;
import io.wgfabric.cli.doctor.DiagnosticResult.Severity;
import io.wgfabric.cli.output.AnsiColor;
import io.wgfabric.cli.output.OutputPrinter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.support.ApiClientOptions;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Implements {@code fabric doctor}, which runs diagnostics and prints the findings. */
@Command(
        name = "doctor",
        description = "Check this host and the cluster's managers for problems, and suggest fixes. Changes"
                + " nothing. Exits with status 1 if a check fails; warnings do not count.",
        footer = {
            "  fabric doctor                          works before joining, too",
            "  fabric doctor --data /srv/fabric -o json",
            "  fabric doctor web-1 db-1               check connectivity between two nodes",
            "  fabric doctor web-1 db-1 tcp/5432      also check the access policy",
            "  fabric doctor --context operator.json  check managers from a workstation",
        })
public final class DoctorCommand implements Callable<Integer> {
    private static final int MAX_WIDTH = 80;

    @Mixin
    private ApiClientOptions client = new ApiClientOptions();

    @Mixin
    private OutputPrinter printer = new OutputPrinter();

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "FROM",
            description = "Source node name or ID. Makes FROM and TO ping each other instead of checking this host.")
    private @Nullable String from;

    @Parameters(index = "1", arity = "0..1", paramLabel = "TO", description = "Destination node name or ID.")
    private @Nullable String to;

    @Parameters(
            index = "2",
            arity = "0..1",
            paramLabel = "PROTO/PORT",
            description = "Protocol and port to check against the access policy, e.g. tcp/5432.")
    private @Nullable String port;

    @Override
    public Integer call() throws IOException {
        List<DiagnosticResult> findings = from == null
                ? Doctor.diagnose(
                        client.nodeDataDir(),
                        client.operatorFile(),
                        client.hasExplicitContext(),
                        InstantSource.system())
                : diagnosePair(from, to);
        printer.print(toJson(findings), () -> format(findings));
        return findings.stream().anyMatch(finding -> finding.severity() == Severity.FAILED) ? 1 : 0;
    }

    private List<DiagnosticResult> diagnosePair(String source, @Nullable String target) throws IOException {
        if (target == null) {
            throw new IOException("a connectivity check needs two nodes: fabric doctor " + source + " OTHER_NODE");
        }
        Fabric api = client.api();
        List<DiagnosticResult> findings = new ArrayList<>(
                NodeConnectivityChecks.diagnose(fetchNode(api, source), fetchNode(api, target), new ApiProber(api)));
        if (port != null) {
            findings.add(NodeConnectivityChecks.checkPort(
                    source, target, port, api.policy().explain(source, target, port)));
        } else if (api.policy().get().policy() != null) {
            findings.add(NodeConnectivityChecks.activePolicy(source, target));
        }
        return findings;
    }

    private record ApiProber(Fabric api) implements NodeConnectivityChecks.Prober {
        @Override
        public ProbeOutcome probe(String from, String to) {
            return api.mesh().probe(from, to);
        }

        @Override
        public boolean policyAllowsPing(String from, String to) {
            return api.policy().explain(from, to, "icmp").allowed();
        }

        @Override
        public String relayAddress(NodeName manager) {
            var services = api.nodes().get(manager.text()).services();
            return services == null ? manager.text() : services.api();
        }
    }

    private static NodeConnectivityChecks.DiagnosedNode fetchNode(Fabric api, String node) {
        return new NodeConnectivityChecks.DiagnosedNode(
                api.nodes().get(node), api.mesh().tunnels(node));
    }

    private static ArrayNode toJson(List<DiagnosticResult> findings) {
        ArrayNode rows = JsonNodeFactory.instance.arrayNode();
        for (DiagnosticResult finding : findings) {
            rows.addObject()
                    .put("check", finding.check())
                    .put("result", finding.severity().label().toLowerCase(Locale.ROOT))
                    .put("message", finding.message())
                    .put("remedy", finding.remedy());
        }
        return rows;
    }

    public static String format(List<DiagnosticResult> findings) {
        TextTable table = new TextTable("CHECK", "RESULT", "DETAILS").withMaxWidth(MAX_WIDTH);
        // Checks run from the host outward, so the first failure is the likely cause of the others.
        Comparator<DiagnosticResult> worstFirst =
                Comparator.comparing(DiagnosticResult::severity).reversed();
        for (DiagnosticResult finding : findings.stream().sorted(worstFirst).toList()) {
            table.row(
                    finding.check(),
                    switch (finding.severity()) {
                        case OK -> AnsiColor.GREEN.of(finding.severity().label());
                        case WARNING -> AnsiColor.YELLOW.of(finding.severity().label());
                        case FAILED -> AnsiColor.RED.of(finding.severity().label());
                    },
                    finding.summary());
        }
        long failures = count(findings, Severity.FAILED);
        long warnings = count(findings, Severity.WARNING);
        String summary =
                failures + warnings == 0 ? "No problems found." : failures + " failed, " + warnings + " with warnings.";
        return table + "\n" + summary + "\n";
    }

    private static long count(List<DiagnosticResult> findings, Severity result) {
        return findings.stream().filter(finding -> finding.severity() == result).count();
    }
}
