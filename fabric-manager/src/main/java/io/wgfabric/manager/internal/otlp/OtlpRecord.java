package io.wgfabric.manager.internal.otlp;

import io.wgfabric.api.Actor;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.manager.internal.flows.FlowStore;
import io.wgfabric.protocol.internal.codec.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.util.RawValue;

/**
 * An event in the OpenTelemetry log data model. Attributes follow the semantic conventions where those have a name, and
 * otherwise start with {@code fabric}.
 */
final class OtlpRecord {
    private static final int SEVERITY_INFO = 9;
    private static final int SEVERITY_WARN = 13;

    private final String event;
    private final Instant time;
    private final boolean warning;
    private final String body;
    private final Map<String, Object> attributes = new LinkedHashMap<>();

    /** @param uid the same on every manager and in every attempt, so that a receiver can remove duplicates */
    private OtlpRecord(String event, String uid, Instant time, boolean warning, String body) {
        this.event = event;
        this.time = time;
        this.warning = warning;
        this.body = body;
        attributes.put("log.record.uid", uid);
    }

    static OtlpRecord of(AuditEntry entry) {
        Actor actor = entry.actor();
        String body = entry.actorLabel() + " " + entry.action() + " " + entry.subjectLabel() + ": " + entry.detail();
        return new OtlpRecord("fabric.audit", entry.hash().hex(), entry.time(), entry.isRejection(), body)
                .with("user.id", actor.id())
                .with("user.name", entry.actorName())
                .with("client.address", actor.remoteAddress())
                .with("fabric.audit.actor.kind", actor.kind())
                .with("fabric.audit.actor.identity", actor.user())
                .with("fabric.audit.action", entry.action())
                .with("fabric.audit.subject.id", entry.subject())
                .with("fabric.audit.subject.name", entry.subjectName())
                .with("fabric.audit.outcome", entry.outcome())
                .with("fabric.audit.changes", entry.changes())
                .with("fabric.audit.omitted_values", entry.omittedValues())
                .with("fabric.audit.log", entry.nodeLog() ? "node" : "main")
                .with("fabric.audit.number", entry.number())
                .with("fabric.audit.revision", entry.revision().number())
                .with("fabric.audit.request_id", entry.requestId())
                .with("fabric.audit.manager", entry.manager());
    }

    static List<OtlpRecord> of(FlowStore.Report report) {
        List<OtlpRecord> records = new ArrayList<>();
        for (FlowRecord flow : report.records()) {
            records.add(ofFlow(report.id() + "/" + records.size(), flow));
        }
        for (FlowResult.Drop drop : report.drops()) {
            String body = drop.connections() + " connections seen by " + drop.reporter() + " were not recorded";
            records.add(
                    new OtlpRecord("fabric.flow.dropped", report.id() + "/" + records.size(), report.end(), true, body)
                            .with("fabric.reporter.name", drop.reporter())
                            .with("fabric.source.name", drop.source())
                            .with("fabric.flow.connections", drop.connections()));
        }
        return records;
    }

    static OtlpRecord ofGap(String uid, Instant time, String text) {
        return new OtlpRecord("fabric.export.gap", uid, time, true, text);
    }

    private static OtlpRecord ofFlow(String uid, FlowRecord flow) {
        PortRange port = flow.port();
        FlowRecord.Reporter reporter = flow.reporters().get(0);
        String body = (flow.allowed() ? "allowed " : "denied ") + flow.source().displayName() + " to "
                + flow.destination().displayName() + " on " + port;
        return new OtlpRecord("fabric.flow", uid, flow.lastSeen(), !flow.allowed(), body)
                .withParty("source", flow.source())
                .withParty("destination", flow.destination())
                .with("destination.port", port.protocol() == PortRange.Protocol.ICMP ? null : port.first())
                .with("network.transport", port.protocol().text())
                .with("network.type", flow.source().address().isV4() ? "ipv4" : "ipv6")
                .with("security_rule.name", flow.rule())
                .with("fabric.flow.allowed", flow.allowed())
                .with("fabric.flow.connections", flow.connections())
                .with("fabric.flow.start", flow.firstSeen())
                .with("fabric.reporter.id", reporter.node())
                .with("fabric.reporter.name", reporter.name());
    }

    /** Returns the node that supplied this record. Any other record is a group of its own. */
    String group() {
        return String.valueOf(attributes.getOrDefault("fabric.reporter.name", attributes.get("log.record.uid")));
    }

    private OtlpRecord withParty(String side, FlowRecord.Party party) {
        String prefix = "fabric." + side;
        return with(side + ".address", party.address())
                .with(prefix + ".id", party.node())
                .with(prefix + ".name", party.name())
                .with(prefix + ".role", party.role())
                .with(prefix + ".owner", party.owner())
                .with(prefix + ".groups", party.groups())
                .with(prefix + ".tags", party.tags())
                .with(prefix + ".unverified", party.unverified() ? true : null);
    }

    private OtlpRecord with(String name, @Nullable Object value) {
        if (value != null && !value.equals("") && !value.equals(List.of())) {
            attributes.put(name, value);
        }
        return this;
    }

    /** Returns a {@code LogRecord} message in the JSON encoding of OTLP, in which 64-bit integers are strings. */
    String toJson() {
        return Json.mapper()
                .writeValueAsString(Map.of(
                        "eventName",
                        event,
                        "timeUnixNano",
                        Long.toString(TimeUnit.MILLISECONDS.toNanos(time.toEpochMilli())),
                        "severityNumber",
                        warning ? SEVERITY_WARN : SEVERITY_INFO,
                        "severityText",
                        warning ? "WARN" : "INFO",
                        "body",
                        Map.of("stringValue", body),
                        "attributes",
                        keyValues(Json.mapper().valueToTree(attributes))));
    }

    /** Returns an {@code ExportLogsServiceRequest} message with records from {@link #toJson}. */
    static Object request(Map<String, String> resource, List<String> records) {
        var scopeLogs = Map.of(
                "scope",
                Map.of("name", "io.wgfabric"),
                "logRecords",
                records.stream().map(RawValue::new).toList());
        var resourceLogs = Map.of(
                "resource",
                Map.of("attributes", keyValues(Json.mapper().valueToTree(resource))),
                "scopeLogs",
                List.of(scopeLogs));
        return Map.of("resourceLogs", List.of(resourceLogs));
    }

    private static List<?> keyValues(JsonNode object) {
        return object.propertyStream()
                .map(field -> Map.of("key", field.getKey(), "value", anyValue(field.getValue())))
                .toList();
    }

    private static Object anyValue(JsonNode value) {
        return switch (value.getNodeType()) {
            case OBJECT -> Map.of("kvlistValue", Map.of("values", keyValues(value)));
            case ARRAY ->
                Map.of(
                        "arrayValue",
                        Map.of(
                                "values",
                                value.valueStream().map(OtlpRecord::anyValue).toList()));
            case BOOLEAN -> Map.of("boolValue", value);
            case NUMBER -> Map.of("intValue", value.asString());
            default -> Map.of("stringValue", value);
        };
    }
}
