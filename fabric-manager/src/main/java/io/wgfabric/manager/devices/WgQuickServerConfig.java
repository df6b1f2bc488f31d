package io.wgfabric.manager.devices;

import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.core.wire.AgentlessDeviceMessages.ImportedPeer;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A parsed wg-quick(8) configuration of a WireGuard server. Peer names are read from comments, in the formats used by
 * wg-easy, PiVPN and handwritten files.
 *
 * @param pools the subnets of the server's interface
 * @param masquerades whether the server's scripts give peers internet access through it
 */
public record WgQuickServerConfig(
        Bytes privateKey,
        int port,
        List<Prefix> pools,
        List<Address> addresses,
        boolean masquerades,
        List<ImportedPeer> peers) {
    private static final Pattern NAME_COMMENT =
            Pattern.compile("(?i)#+ *(?:(?:client|name|friendly_name|begin_peer|begin)[ :=]+)?([^#(=]*)(?:[#(].*)?");
    private static final Pattern IGNORED_COMMENT = Pattern.compile("(?i)#+ *(end[ _].*|\\[.*)");
    private static final int MAX_NAME_LENGTH = 56;

    /** A configuration section with lower-case keys. The values of a repeated key are joined with commas. */
    private static final class Section {
        private final Map<String, String> values = new HashMap<>();
        private final int line;
        private String name;

        Section(int line, String name) {
            this.line = line;
            this.name = name;
        }

        /** Parses the value of a key. Error messages omit the value because it may be a secret. */
        <T> T value(String key, Function<String, T> parse) {
            try {
                return parse.apply(values.getOrDefault(key.toLowerCase(Locale.ROOT), ""));
            } catch (IllegalArgumentException e) {
                throw parseError(line, "missing or invalid " + key + " in this section");
            }
        }

        <T> List<T> list(String key, Function<String, T> parse) {
            Function<String, List<T>> parseAll =
                    text -> Stream.of(text.split(" *, *")).map(parse).distinct().toList();
            return value(key, parseAll);
        }
    }

    /**
     * Parses a server configuration.
     *
     * @throws IllegalArgumentException if it is invalid; the message includes the line number
     */
    public static WgQuickServerConfig parse(String text) {
        List<Section> sections = parseSections(text);
        Section interfaceSection = sections.get(0);
        List<Prefix> pools = interfaceSection.list("Address", WgQuickServerConfig::parsePrefix);
        Set<String> names = new HashSet<>();
        List<ImportedPeer> peers = new ArrayList<>();
        for (Section peer : sections.subList(1, sections.size())) {
            List<Prefix> allowed = peer.list("AllowedIPs", WgQuickServerConfig::parsePrefix);
            Predicate<Prefix> isHost = prefix -> prefix.equals(prefix.address().toPrefix())
                    && pools.stream().anyMatch(pool -> pool.contains(prefix));
            List<Address> addresses =
                    allowed.stream().filter(isHost).map(Prefix::address).toList();
            if (addresses.isEmpty()) {
                String hint = "check that this file configures the WireGuard server, not a client";
                throw parseError(peer.line, "peer has no host address in " + pools + "; " + hint);
            }
            String baseName = peer.name.isEmpty() ? toNodeName("device " + addresses.get(0)) : peer.name;
            String name = baseName;
            for (int suffix = 2; !names.add(name); suffix++) {
                name = baseName + "-" + suffix;
            }
            peers.add(new ImportedPeer(
                    new NodeName(name),
                    peer.value("PublicKey", PublicKey::parse),
                    peer.values.containsKey("presharedkey")
                            ? peer.value("PresharedKey", WgQuickServerConfig::parseKey)
                            : null,
                    addresses,
                    allowed.stream().filter(isHost.negate()).toList()));
        }
        String scripts =
                interfaceSection.value("PreUp", String::strip) + interfaceSection.value("PostUp", String::strip);
        return new WgQuickServerConfig(
                interfaceSection.value("PrivateKey", WgQuickServerConfig::parseKey),
                interfaceSection.value("ListenPort", Integer::parseInt),
                pools,
                interfaceSection.list("Address", WgQuickServerConfig::parseAddress),
                scripts.matches("(?i).*(masquerade|snat).*"),
                peers);
    }

    /** Returns the interface section followed by the peer sections. */
    private static List<Section> parseSections(String text) {
        List<Section> sections = new ArrayList<>(List.of(new Section(1, "")));
        Section current = null;
        String comment = "";
        int lineNumber = 0;
        for (String raw : text.lines().map(String::strip).toList()) {
            lineNumber++;
            String line = raw.replaceFirst("#.*", "").strip();
            String[] pair = line.split("=", 2);
            if (line.isEmpty()) {
                Matcher nameMatcher = NAME_COMMENT.matcher(raw);
                comment = nameMatcher.matches() && !IGNORED_COMMENT.matcher(raw).matches()
                        ? toNodeName(nameMatcher.group(1))
                        : "";
                if (current != null && current.values.isEmpty() && current.name.isEmpty()) {
                    current.name = comment;
                }
                continue;
            }
            if (line.equalsIgnoreCase("[Interface]")) {
                current = sections.get(0);
            } else if (line.equalsIgnoreCase("[Peer]")) {
                current = new Section(lineNumber, comment);
                sections.add(current);
            } else if (current != null && pair.length == 2) {
                String key = pair[0].strip().toLowerCase(Locale.ROOT);
                current.values.merge(key, pair[1].strip(), (first, second) -> first + "," + second);
            } else {
                throw parseError(lineNumber, "expected [Interface], [Peer], or KEY = VALUE inside a section");
            }
            comment = "";
        }
        return sections;
    }

    /** Converts free text to a node name: "Zoë's iPad" becomes zoes-ipad. */
    private static String toNodeName(String text) {
        String normalized = Normalizer.normalize(text, Normalizer.Form.NFD)
                .replaceAll("[\\p{M}'’]", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", "-");
        return normalized
                .substring(0, Math.min(normalized.length(), MAX_NAME_LENGTH))
                .replaceAll("^-|-$", "");
    }

    private static Address parseAddress(String text) {
        return Address.parse(text.replaceFirst("/.*", ""));
    }

    private static Prefix parsePrefix(String text) {
        int slash = text.indexOf('/');
        return slash < 0
                ? parseAddress(text).toPrefix()
                : Prefix.of(parseAddress(text), Integer.parseInt(text.substring(slash + 1)));
    }

    private static Bytes parseKey(String text) {
        return Bytes.of(PresharedKey.of(Base64.getDecoder().decode(text)).secretBytes());
    }

    private static IllegalArgumentException parseError(int line, String message) {
        return new IllegalArgumentException("line " + line + ": " + message);
    }

    @Override
    public String toString() {
        return "WgQuickServerConfig[" + peers.size() + " peers]";
    }
}
