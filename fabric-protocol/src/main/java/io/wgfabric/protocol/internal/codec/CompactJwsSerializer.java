package io.wgfabric.protocol.internal.codec;

import java.nio.charset.StandardCharsets;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.json.UTF8JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;

/**
 * Writes a JWS in compact serialization (RFC 7515 section 7.1) as a JSON string, without searching it for characters to
 * escape. It has none, and the signed netmap of a large cluster is so long that the search would be the most expensive
 * step of a join. Use it only for a JWS that this process has signed.
 */
public final class CompactJwsSerializer extends ValueSerializer<String> {
    @Override
    public void serialize(String jws, JsonGenerator out, SerializationContext context) {
        if (out instanceof UTF8JsonGenerator) {
            out.writeRawUTF8String(jws.getBytes(StandardCharsets.ISO_8859_1), 0, jws.length());
        } else {
            out.writeString(jws);
        }
    }
}
