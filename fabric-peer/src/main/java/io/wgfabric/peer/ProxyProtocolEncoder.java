package io.wgfabric.peer;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Encodes version 2 headers of the PROXY protocol (haproxy.org, proxy-protocol.txt, section 2.2). */
final class ProxyProtocolEncoder {
    private static final String SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";
    private static final int VERSION_2_PROXY = 0x21;
    private static final int TCP_OVER_IPV4 = 0x11;
    private static final int TCP_OVER_IPV6 = 0x21;
    private static final int MAX_BODY_BYTES = 0xffff;

    // Section 2.2.8 reserves these types for applications.
    private static final int NODE_ID = 0xe0;
    private static final int APPROVED_NAME = 0xe1;
    private static final int TAGS = 0xe2;
    private static final int USER = 0xe3;
    private static final int GROUPS = 0xe4;
    private static final int TENANT = 0xe5;

    private ProxyProtocolEncoder() {}

    /** @param caller null for a host that is not a node */
    static byte[] encode(Socket client, @Nullable RemoteNode caller) throws IOException {
        var body = new ByteArrayOutputStream();
        var out = new DataOutputStream(body);
        out.write(client.getInetAddress().getAddress());
        out.write(client.getLocalAddress().getAddress());
        out.writeShort(client.getPort());
        out.writeShort(client.getLocalPort());
        if (caller != null) {
            writeField(out, NODE_ID, List.of(caller.id().toString()));
            writeField(
                    out,
                    APPROVED_NAME,
                    caller.nameApproved() ? List.of(caller.name().text()) : List.of());
            writeField(out, TAGS, caller.tags());
            writeField(out, USER, caller.user().stream().toList());
            writeField(out, GROUPS, caller.groups());
            writeField(out, TENANT, caller.tenant().stream().toList());
        }
        if (body.size() > MAX_BODY_BYTES) {
            throw new IOException("the caller has too many groups for a PROXY protocol header");
        }
        var header = new ByteArrayOutputStream();
        out = new DataOutputStream(header);
        out.writeBytes(SIGNATURE);
        out.writeByte(VERSION_2_PROXY);
        out.writeByte(client.getInetAddress() instanceof Inet4Address ? TCP_OVER_IPV4 : TCP_OVER_IPV6);
        out.writeShort(body.size());
        body.writeTo(out);
        return header.toByteArray();
    }

    private static void writeField(DataOutputStream out, int type, Collection<String> values) throws IOException {
        if (!values.isEmpty()) {
            // Otherwise, a group with a comma in its name would pass for two others.
            byte[] text = values.stream()
                    .map(value -> value.replace("%", "%25").replace(",", "%2C"))
                    .collect(Collectors.joining(","))
                    .getBytes(StandardCharsets.UTF_8);
            out.writeByte(type);
            out.writeShort(text.length);
            out.write(text);
        }
    }
}
