package io.wgfabric.cli.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.net.PublicKey;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerConfigTest {
    private static final String SERVER =
            "[Interface]\nPrivateKey = " + SampleServers.PRIVATE_KEY + "\nAddress = 10.8.0.1/24\nListenPort = 51820\n";
    private static final String PEER = "PublicKey = " + SampleServers.key(1) + "\nAllowedIPs = 10.8.0.2\n";

    private final MigrationPlan plan = new MigrationPlan();

    private ServerConfig read(String text) {
        WgQuickFile file = WgQuickFile.parse(text);
        HookCommand.report(file, false, plan);
        return ServerConfig.read(file, null, List.of(), plan);
    }

    private String actionsOn(int line) {
        return plan.items().stream()
                .filter(item -> Objects.equals(item.line(), line))
                .map(MigrationPlan.Item::action)
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "|# Client: Zoë's iPad (0c6e-41)|[Peer], zoes-ipad",
        "|### end old ###|### begin tv ###|[Peer], tv",
        "[Peer]|#Name# = Shop 7, shop-7",
        "[Peer] # tv, tv",
        "|# Peer: Client 7|[Peer], client-7",
        "[Peer]|# Description = tv, tv",
        "|# Peer:|[Peer], device-10-8-0-2",
        "|# 10: tv > wgclient_tv.conf|[Peer], tv",
        "|# \"tv\" Client Peer|[Peer], tv",
        "|# END_PEER old|[Peer], device-10-8-0-2",
        "|# PresharedKey = abc|[Peer], device-10-8-0-2"
    })
    void readsPeerNameFromComment(String header, String name) {
        assertEquals(
                name,
                read(SERVER + header.replace("|", "\r\n") + "\n" + PEER)
                        .peers()
                        .get(0)
                        .name()
                        .text());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '~',
            quoteCharacter = '`',
            value = {
                "PostUp = iptables -A FORWARD -i %i -o %i -j REJECT ~ warning",
                "PostUp = /sbin/iptables -t nat -A POSTROUTING -j MASQUERADE && /opt/shape.sh ~ change warning",
                "PostUp = iptables -t nat -A POSTROUTING -o $(ip r | awk '{print $5;exit}') -j MASQUERADE ~ change",
                "PostUp = iptables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to 10.8.0.2 ~ warning",
                "PreUp = sysctl -w net.ipv4.ip_forward=1 ~ change",
                "PreUp = sysctl -w net.ipv4.conf.all.proxy_arp=1 ~ warning",
                "PostUp = wg addconf %i /etc/wireguard/more.conf ~ warning",
                "PostDown = /opt/cleanup.sh ~ skip",
                "Table = 200 ~ warning",
                "FwMark = 0x20 ~ warning",
                "DNS = 10.8.0.2 ~ change",
                "MTU = 9000 ~ change",
                "MTU = 1280 ~ import",
                "Address = 10.9.0.1/24 ~ import warning",
                "Address = fe80::1/64 ~ skip"
            })
    void reportsEveryInterfaceSetting(String setting, String actions) {
        read(SERVER + setting + "\n[Peer]\n" + PEER);
        assertEquals(actions, actionsOn(5));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0/0", "10.8.0.1/32", "10.8.0.255", "10.8.0.64/28", "10.0.0.0/8"})
    void warnsAboutAllowedIpsThatADeviceCannotHave(String allowed) {
        ServerConfig server = read(SERVER + "[Peer]\n" + PEER + "AllowedIPs = " + allowed);
        assertEquals("warning", actionsOn(8));
        assertEquals(List.of(), server.peers().get(0).routes());
    }

    @ParameterizedTest
    @CsvSource({
        "Jc = 4, AmneziaWG",
        "Obfuscate = yes, not a WireGuard setting",
        "PresharedKey = abc, invalid PresharedKey",
        "Endpoint = host, invalid Endpoint",
        "[Socks5], expected"
    })
    void errorNamesTheLine(String setting, String expected) {
        String message = String.valueOf(
                assertThrows(IllegalArgumentException.class, () -> read(SERVER + "[Peer]\n" + PEER + setting))
                        .getMessage());
        assertTrue(message.startsWith("line 8: ") && message.contains(expected), message);
    }

    @ParameterizedTest
    @CsvSource({
        "/interface wireguard|add name=vpn private-key=KEY, RouterOS.*/interface wireguard wg-export",
        "config interface 'wg'|  option private_key 'KEY', OpenWrt.*wg showconf",
        "network.wg=interface|network.wg.private_key='KEY', OpenWrt.*wg showconf",
        "set interfaces wireguard wg0 private-key KEY, VyOS.*wg showconf",
        "interfaces {|  wireguard wg0 {|    private-key KEY, EdgeOS.*wg showconf",
        "<?xml version='1.0'?>|<opnsense>|<privkey>KEY</privkey>, OPNsense.*wg showconf",
        "[NetDev]|Kind=wireguard|[WireGuard]|PrivateKey=KEY, networkd.*wg showconf",
        "[connection]|type=wireguard|[wireguard]|private-key=KEY, NetworkManager.*wg showconf",
        "network:|  tunnels:|    wg0:|      key: KEY, Netplan.*wg showconf",
        "{\"privateKey\": \"KEY\"}, expected.*wg showconf"
    })
    void otherFormatIsRejectedWithTheCommandThatConvertsIt(String lines, String expected) {
        String text = "# Exported\r\n" + lines.replace("|", "\r\n").replace("KEY", SampleServers.PRIVATE_KEY);
        String message = String.valueOf(
                assertThrows(IllegalArgumentException.class, () -> read(text)).getMessage());
        assertTrue(message.matches("line [23]: .*" + expected + ".*"), message);
        SampleServers.assertNoSecret(message);
    }

    @Test
    void commentedSettingsCountOnlyInTheHeaderOfAFileWithoutAddress() {
        String comments = "#Address = 10.8.0.9/24\n# Address = see the wiki\n# MTU = 1300\n";
        String peer = "[Peer]\n" + PEER;
        assertEquals("[10.8.0.1]", read(comments + SERVER + peer).addresses().toString());
        assertEquals("", actionsOn(1) + actionsOn(3));

        String withoutAddress = SERVER.replaceFirst("Address.*", "MTU = 1400");
        ServerConfig server = read(comments + withoutAddress + "# Address = 10.9.0.1/24\n" + peer);
        assertEquals("[10.8.0.9]", server.addresses().toString());
        assertEquals(
                new DeviceTunnelOptions(null, 0, 1400), server.peers().get(0).tunnel());

        WgQuickFile malformed = WgQuickFile.parse("# Address = 10.0.0.\n" + withoutAddress + peer);
        var explicit = List.of(AddressWithPrefix.parse("10.8.0.1/24"));
        assertEquals(
                "[10.8.0.1]",
                ServerConfig.read(malformed, null, explicit, plan).addresses().toString());
    }

    @Test
    void runningInterfaceOverridesTheFile() {
        String live = SERVER + "[Peer]\n" + PEER.replace(SampleServers.key(1), SampleServers.key(2));
        var running = new RunningServer("wg0", WgQuickFile.parse(live), List.of());
        ServerConfig server =
                ServerConfig.read(WgQuickFile.parse(SERVER + "[Peer]\n" + PEER), running, List.of(), plan);
        assertEquals(Set.of(PublicKey.parse(SampleServers.key(2))), server.clientKeys());
        assertEquals("warning", actionsOn(5));
    }

    @Test
    @Tag("slow")
    void mutatedFileIsRejectedClearlyOrAccountsForEveryPeer() throws IOException {
        List<String> samples = SampleServers.all();
        for (int seed = 0; seed < Integer.getInteger("fuzz.imports", 3000); seed++) {
            String text = SampleServers.mutate(samples, new Random(seed * 7919L));
            MigrationPlan result = new MigrationPlan();
            try {
                WgQuickFile file = WgQuickFile.parse(text);
                HookCommand.report(file, false, result);
                ServerConfig.read(file, null, List.of(), result)
                        .clients()
                        .forEach(client -> result.imports(
                                client.line(), client.peer().name().text()));
                for (WgQuickFile.Section peer : file.peers()) {
                    assertTrue(
                            result.items().stream().anyMatch(item -> Objects.equals(item.line(), peer.line())), text);
                }
                SampleServers.assertNoSecret(result.toString());
            } catch (IllegalArgumentException e) {
                String message = String.valueOf(e.getMessage());
                assertTrue(message.matches("(line \\d+: |the file has no ).*"), message + "\n" + text);
                SampleServers.assertNoSecret(message);
            }
        }
    }
}
