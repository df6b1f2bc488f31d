package io.wgfabric.protocol.internal.ratelimit;

/** Normalizes client IP addresses for rate limiting and rejection counting. */
public final class ClientIpNormalizer {
    private ClientIpNormalizer() {}

    /**
     * Returns the /64 prefix of an IPv6 address, or any other address unchanged. A host controls an entire /64 (RFC
     * 4291 section 2.5.4), so it must count as one source.
     */
    public static String normalize(String address) {
        String unbracketed =
                address.startsWith("[") && address.endsWith("]") ? address.substring(1, address.length() - 1) : address;
        int zone = unbracketed.indexOf('%');
        String text = zone < 0 ? unbracketed : unbracketed.substring(0, zone);
        if (text.indexOf(':') < 0 || text.indexOf('.') >= 0) {
            return text;
        }
        String[] halves = text.split("::", 2);
        String[] head = halves[0].isEmpty() ? new String[0] : halves[0].split(":", -1);
        String[] tail = halves.length < 2 || halves[1].isEmpty() ? new String[0] : halves[1].split(":", -1);
        StringBuilder network = new StringBuilder();
        for (int group = 0; group < 4; group++) {
            int tailIndex = group - (8 - tail.length);
            String part =
                    group < head.length ? head[group] : tailIndex >= 0 && halves.length == 2 ? tail[tailIndex] : "0";
            network.append(part.replaceFirst("^0+(?=.)", "")).append(':');
        }
        return network + ":/64";
    }
}
