package io.wgfabric.api.internal.state;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.net.Address;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A custom DNS record in the cluster's domain, in addition to the names of nodes. Immutable.
 *
 * @param target the data as in a zone file, of at most {@value #MAX_TARGET_LENGTH} characters. Its form determines the
 *     type: an IP address (A or AAAA), the name of a node or service (CNAME), {@code PRIORITY WEIGHT PORT HOST} (SRV), or double-quoted
 *     strings of printable ASCII, in which a backslash escapes a quote or a backslash (TXT)
 */
public record DnsRecord(DnsName name, String target) {
    /** The maximum length of a target. A 4,096-bit DKIM key fits. */
    public static final int MAX_TARGET_LENGTH = 1_024;

    private static final Pattern SERVICE = Pattern.compile("(0|[1-9]\\d{0,4}) ".repeat(3) + "(\\S+)");
    private static final Pattern STRING = Pattern.compile("\"((?:[ -~&&[^\"\\\\]]|\\\\[\"\\\\])*+)\"");
    private static final Pattern STRINGS = Pattern.compile(STRING + "(?: " + STRING + ")*+");

    /**
     * The data of an SRV record (RFC 2782). The numbers range from 0 to 65535.
     *
     * @param host the name of a node or of an address record
     */
    public record Service(int priority, int weight, int port, NodeName host) {
        public Service {
            if (Stream.of(priority, weight, port).anyMatch(number -> number < 0 || number > 65_535)) {
                throw new IllegalArgumentException("priority, weight and port must be between 0 and 65535");
            }
        }

        private static Service parse(String text) {
            Matcher fields = SERVICE.matcher(text);
            if (!fields.matches()) {
                throw new IllegalArgumentException("expected PRIORITY WEIGHT PORT HOST");
            }
            return new Service(
                    Integer.parseInt(fields.group(1)),
                    Integer.parseInt(fields.group(2)),
                    Integer.parseInt(fields.group(3)),
                    new NodeName(fields.group(4)));
        }
    }

    /**
     * Creates a custom DNS record.
     *
     * @throws IllegalArgumentException if the target is too long or malformed
     */
    public DnsRecord {
        Objects.requireNonNull(name);
        if (target.length() > MAX_TARGET_LENGTH) {
            throw new IllegalArgumentException(
                    "the target of DNS record " + name + " is longer than " + MAX_TARGET_LENGTH + " characters");
        }
        if (!isWellFormed(target)) {
            throw new IllegalArgumentException(
                    "the target of DNS record " + name + " must be an IP address, the name"
                            + " of a node or service, 'PRIORITY WEIGHT PORT NODE' with numbers up to 65535, or \"printable ASCII text\"");
        }
    }

    public DnsRecord(NodeName name, String target) {
        this(DnsName.of(name), target);
    }

    /**
     * Creates a record of the given type. The text of a TXT record needs no quotes.
     *
     * @throws IllegalArgumentException if the value is not a target of that type
     */
    public static DnsRecord of(DnsName name, DnsRecordType type, String value) {
        boolean needsQuotes = type == DnsRecordType.TXT && !value.startsWith("\"");
        DnsRecord record =
                new DnsRecord(name, needsQuotes ? '"' + value.replaceAll("[\"\\\\]", "\\\\$0") + '"' : value);
        if (record.type() != type) {
            String advice = type == DnsRecordType.SRV ? "PRIORITY WEIGHT PORT NODE" : "type " + record.type();
            throw new IllegalArgumentException(
                    "DNS record type " + type + " does not accept the value " + value + "; use " + advice);
        }
        return record;
    }

    private static boolean isWellFormed(String target) {
        try {
            var unused = hostOf(target);
            return typeOf(target) != DnsRecordType.TXT
                    || STRINGS.matcher(target).matches();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static DnsRecordType typeOf(String target) {
        Address address = tryParseAddress(target);
        if (address != null) {
            return address.isV4() ? DnsRecordType.A : DnsRecordType.AAAA;
        }
        return target.startsWith("\"")
                ? DnsRecordType.TXT
                : target.contains(" ") ? DnsRecordType.SRV : DnsRecordType.CNAME;
    }

    private static Optional<NodeName> hostOf(String target) {
        return switch (typeOf(target)) {
            case CNAME -> Optional.of(new NodeName(target));
            case SRV -> Optional.of(Service.parse(target).host());
            case A, AAAA, TXT -> Optional.empty();
        };
    }

    private static @Nullable Address tryParseAddress(String text) {
        try {
            return Address.parse(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    public DnsRecordType type() {
        return typeOf(target);
    }

    /** Returns the address of an A or AAAA record, and null for other types. */
    public @Nullable Address address() {
        return tryParseAddress(target);
    }

    /** Returns the name that a CNAME or SRV record refers to. */
    public Optional<NodeName> host() {
        return hostOf(target);
    }

    /** Returns the data of an SRV record. Throws {@link IllegalArgumentException} for other types. */
    public Service service() {
        return Service.parse(target);
    }

    /** Returns the strings of a TXT record without quotes and escapes, and an empty list for other types. */
    public List<String> strings() {
        return STRING.matcher(target)
                .results()
                .map(string -> string.group(1).replaceAll("\\\\(.)", "$1"))
                .toList();
    }

    /** Returns whether this is an SRV record for a host whose address is among the given records. */
    public boolean refersToAddressIn(List<DnsRecord> records) {
        if (type() != DnsRecordType.SRV) {
            return false;
        }
        DnsName host = DnsName.of(service().host());
        return records.stream().anyMatch(other -> other.name.equals(host) && other.address() != null);
    }
}
