package io.wgfabric.manager.devices;

import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.wire.DeviceMessages.ImportedPeer;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The file of a WireGuard server, in the form of wg-quick(8). The names of peers are in comments, as wg-easy, PiVPN and
 * people write them.
 *
 * @param pools the networks of its interface
 * @param masquerades whether its scripts let peers reach the internet through it
 */
public record ServerFile(
        Bytes privateKey,
        int port,
        List<Prefix> pools,
        List<Address> addresses,
        boolean masquerades,
        List<ImportedPeer> peers) {
    private static final Pattern NAME =
            Pattern.compile("(?i)#+ *(?:(?:client|name|friendly_name|begin_peer|begin)[ :=]+)?([^#(=]*)(?:[#(].*)?");
    private static final Pattern NO_NAME = Pattern.compile("(?i)#+ *(end[ _].*|\\[.*)");
    private static final int NAME_LENGTH = 56;

    /** A section, with its keys in lower case. The values of a key that is repeated are joined by commas. */
    private static final class Section {
        private final Map<String, String> values = new HashMap<>();
        private final int line;
        private String name;

        Section(int line, String name) {
            this.line = line;
            this.name = name;
        }

        /** Returns a value. An error does not show it, since it may be a secret. */
        <T> T value(String key, Function<String, T> parse) {
            try {
                return parse.apply(values.getOrDefault(key.toLowerCase(Locale.ROOT), ""));
            } catch (IllegalArgumentException e) {
                throw wrong(line, key + " of this section is missing or cannot be read");
            }
        }

        <T> List<T> list(String key, Function<String, T> parse) {
            return value(
                    key,
                    text -> Stream.of(text.split(" *, *")).map(parse).distinct().toList());
        }
    }

    /** @throws IllegalArgumentException with the number of the line that is wrong */
    public static ServerFile parse(String text) {
        List<Section> sections = sections(text);
        Section own = sections.get(0);
        List<Prefix> pools = own.list("Address", ServerFile::network);
        Set<String> names = new HashSet<>();
        List<ImportedPeer> peers = new ArrayList<>();
        for (Section peer : sections.subList(1, sections.size())) {
            List<Prefix> allowed = peer.list("AllowedIPs", ServerFile::network);
            Map<Boolean, List<Prefix>> inside = allowed.stream()
                    .collect(Collectors.partitioningBy(
                            each -> each.equals(each.address().toPrefix())
                                    && pools.stream().anyMatch(pool -> pool.contains(each))));
            List<Address> addresses = inside.getOrDefault(true, List.of()).stream()
                    .map(Prefix::address)
                    .toList();
            if (addresses.isEmpty()) {
                throw wrong(
                        peer.line, "this peer has no single address in " + pools + "; is this the file of the server?");
            }
            String wanted = peer.name.isEmpty() ? label("device " + addresses.get(0)) : peer.name;
            String name = wanted;
            for (int number = 2; !names.add(name); number++) {
                name = wanted + "-" + number;
            }
            peers.add(new ImportedPeer(
                    new NodeName(name),
                    peer.value("PublicKey", PublicKey::parse),
                    peer.values.containsKey("presharedkey") ? peer.value("PresharedKey", ServerFile::key) : null,
                    addresses,
                    inside.getOrDefault(false, List.of())));
        }
        String scripts = own.value("PreUp", String::strip) + own.value("PostUp", String::strip);
        return new ServerFile(
                own.value("PrivateKey", ServerFile::key),
                own.value("ListenPort", Integer::parseInt),
                pools,
                own.list("Address", ServerFile::address),
                scripts.matches("(?i).*(masquerade|snat).*"),
                peers);
    }

    /** Returns the section of the interface, then those of the peers. */
    private static List<Section> sections(String text) {
        List<Section> sections = new ArrayList<>(List.of(new Section(1, "")));
        Section current = null;
        String comment = "";
        int number = 0;
        for (String raw : text.lines().map(String::strip).toList()) {
            number++;
            String line = raw.replaceFirst("#.*", "").strip();
            String[] pair = line.split("=", 2);
            if (line.isEmpty()) {
                Matcher named = NAME.matcher(raw);
                comment = named.matches() && !NO_NAME.matcher(raw).matches() ? label(named.group(1)) : "";
                if (current != null && current.values.isEmpty() && current.name.isEmpty()) {
                    current.name = comment;
                }
                continue;
            }
            if (line.equalsIgnoreCase("[Interface]")) {
                current = sections.get(0);
            } else if (line.equalsIgnoreCase("[Peer]")) {
                current = new Section(number, comment);
                sections.add(current);
            } else if (current != null && pair.length == 2) {
                current.values.merge(
                        pair[0].strip().toLowerCase(Locale.ROOT), pair[1].strip(), (one, other) -> one + "," + other);
            } else {
                throw wrong(number, "expected [Interface], [Peer], or KEY = VALUE after one of them");
            }
            comment = "";
        }
        return sections;
    }

    /** Makes the name of a node from words: "Zoë's iPad" becomes zoes-ipad. */
    private static String label(String words) {
        String plain = Normalizer.normalize(words, Normalizer.Form.NFD)
                .replaceAll("[\\p{M}'’]", "")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", "-");
        return plain.substring(0, Math.min(plain.length(), NAME_LENGTH)).replaceAll("^-|-$", "");
    }

    private static Address address(String text) {
        return Address.parse(text.replaceFirst("/.*", ""));
    }

    private static Prefix network(String text) {
        int slash = text.indexOf('/');
        return slash < 0
                ? address(text).toPrefix()
                : Prefix.of(address(text), Integer.parseInt(text.substring(slash + 1)));
    }

    private static Bytes key(String text) {
        return Bytes.of(PresharedKey.of(Base64.getDecoder().decode(text)).secretBytes());
    }

    private static IllegalArgumentException wrong(int line, String what) {
        return new IllegalArgumentException("line " + line + ": " + what);
    }

    @Override
    public String toString() {
        return "ServerFile[" + peers.size() + " peers]";
    }
}
