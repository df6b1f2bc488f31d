package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The SHA-256 hashes of the parts of a netmap or delta. They are computed from the JSON rather than from the parsed
 * records, so that an agent arrives at its manager's digest even if it does not know every field.
 *
 * @param header the hash of all fields of a netmap except its revision and members; null for a delta without a header
 * @param members the hash of each member, in the order of the JSON
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record NetmapHashes(byte @Nullable [] header, List<byte[]> members) {
    /** Hashes a netmap's JSON, which must be valid. */
    static NetmapHashes ofNetmap(byte[] json) {
        try (JsonParser in = Json.mapper().createParser(json)) {
            in.nextToken();
            return readNetmap(in);
        }
    }

    /** Hashes a delta's JSON, which must be valid. */
    static NetmapHashes ofDelta(byte[] json) {
        byte[] header = null;
        List<byte[]> changed = List.of();
        try (JsonParser in = Json.mapper().createParser(json)) {
            in.nextToken();
            for (String name = in.nextName(); name != null; name = in.nextName()) {
                JsonToken value = in.nextToken();
                if (name.equals("header") && value == JsonToken.START_OBJECT) {
                    header = readNetmap(in).header();
                } else if (name.equals("changed") && value == JsonToken.START_ARRAY) {
                    changed = readMembers(in);
                } else {
                    in.skipChildren();
                }
            }
        }
        return new NetmapHashes(header, changed);
    }

    static byte[] ofMember(Netmap.Member member) {
        return sha256().digest(Json.write(member));
    }

    private static NetmapHashes readNetmap(JsonParser in) {
        MessageDigest header = sha256();
        List<byte[]> members = List.of();
        try (JsonGenerator out = writerTo(header)) {
            out.writeStartObject();
            for (String name = in.nextName(); name != null; name = in.nextName()) {
                in.nextToken();
                if (name.equals("members")) {
                    members = readMembers(in);
                } else if (!name.equals("revision")) {
                    out.writeName(name);
                    out.copyCurrentStructure(in);
                }
            }
            out.writeEndObject();
        }
        return new NetmapHashes(header.digest(), members);
    }

    private static List<byte[]> readMembers(JsonParser in) {
        MessageDigest member = sha256();
        List<byte[]> hashes = new ArrayList<>();
        while (in.nextToken() == JsonToken.START_OBJECT) {
            try (JsonGenerator out = writerTo(member)) {
                out.copyCurrentStructure(in);
            }
            hashes.add(member.digest());
        }
        return hashes;
    }

    private static JsonGenerator writerTo(MessageDigest digest) {
        return Json.mapper().createGenerator(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
    }

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is unavailable", e);
        }
    }
}
