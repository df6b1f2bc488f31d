package io.wgfabric.manager.internal.rest.openapi;

import static java.util.Map.entry;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.protocol.internal.codec.Json;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.node.ObjectNode;

/** The schemas of the Java types that are strings, numbers or booleans in JSON. */
final class ScalarSchemas {
    private static final Map<Class<?>, ObjectNode> PRIMITIVES = Map.ofEntries(
            entry(String.class, ofType("string")),
            entry(boolean.class, ofType("boolean")),
            entry(Boolean.class, ofType("boolean")),
            entry(int.class, formatted("integer", "int32")),
            entry(Integer.class, formatted("integer", "int32")),
            entry(long.class, formatted("integer", "int64")),
            entry(Long.class, formatted("integer", "int64")),
            entry(Revision.class, formatted("integer", "int64")),
            // Generated clients read an integer into at most 64 bits, which the size of an IPv6 pool overflows.
            entry(BigInteger.class, formatted("number", "double")),
            entry(Instant.class, formatted("string", "date-time")),
            entry(Duration.class, formatted("string", "duration")),
            entry(byte[].class, formatted("string", "binary")),
            entry(Bytes.class, formatted("string", "byte").put("contentEncoding", "base64")));

    private static final Map<Class<?>, ObjectNode> VALUE_TYPES = Map.ofEntries(
            entry(Message.class, anyArray()),
            entry(ClusterId.class, id(new ClusterId("c-4hq0v7e2m9ak1"))),
            entry(NodeId.class, id(new NodeId("n-7c1pd83kfm2ts"))),
            entry(OperatorId.class, id(new OperatorId("o-2rj6b0u5gq8en"))),
            entry(TokenId.class, id(new TokenId("t-9s3l1hv6ca4od"))),
            entry(RequestId.class, textLike(new RequestId("deploy-1842:create-token"))),
            entry(DnsName.class, textLike(new DnsName("db"))),
            entry(NodeName.class, textLike(new NodeName("web-1")).put("format", "hostname")),
            entry(Address.class, textLike(Address.parse("10.120.0.9")).put("format", "ip")),
            entry(Prefix.class, textLike(Prefix.parse("10.120.0.0/16")).put("format", "cidr")),
            entry(Endpoint.class, textLike(Endpoint.parse("192.0.2.7:51820"))),
            entry(PublicKey.class, textLike(PublicKey.parse("hSDwCYkwp1R0i33ctD73Wg2/Og0mOBr066SpjqqbTmo="))),
            entry(PolicySelector.class, textLike(PolicySelector.parse("tag:web"))),
            entry(PortRange.class, textLike(PortRange.parse("tcp/5432"))),
            entry(TunnelStatus.class, textLike(TunnelStatus.parse("n-7c1pd83kfm2ts 12"))));

    private ScalarSchemas() {}

    static Optional<ObjectNode> primitive(Class<?> type) {
        return Optional.ofNullable(PRIMITIVES.get(type)).map(ObjectNode::deepCopy);
    }

    /** Returns the schema of a string that has a syntax of its own, and therefore a name in the document. */
    static Optional<ObjectNode> valueType(Class<?> type) {
        return Optional.ofNullable(VALUE_TYPES.get(type)).map(ObjectNode::deepCopy);
    }

    static ObjectNode ofType(String type) {
        return Json.mapper().createObjectNode().put("type", type);
    }

    private static ObjectNode anyArray() {
        ObjectNode schema = ofType("array");
        schema.putObject("items");
        return schema;
    }

    private static ObjectNode formatted(String type, String format) {
        return ofType(type).put("format", format);
    }

    private static ObjectNode textLike(Object example) {
        ObjectNode schema = ofType("string");
        schema.putArray("examples").add(example.toString());
        return schema;
    }

    private static ObjectNode id(Object example) {
        return textLike(example).put("pattern", "^" + example.toString().charAt(0) + "-[0-9a-v]{13}$");
    }
}
