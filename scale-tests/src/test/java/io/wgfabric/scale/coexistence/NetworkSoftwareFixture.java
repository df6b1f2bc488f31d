package io.wgfabric.scale.coexistence;

import io.wgfabric.simulation.internal.machine.TestFileUtils;
import java.nio.file.Path;
import java.util.List;

/**
 * Third-party network software and host settings that the agent must coexist with. Each is configured as its package
 * and an administrator would configure it.
 *
 * <p>The scripts run as root on the node's host with these variables: {@code $LAB}, a directory shared with the VPN
 * server; {@code $SELF} and {@code $VPN}, the addresses of the host and of the VPN server; {@code $WEB}, an "internet"
 * host; and {@code $POOL}, the cluster's IPv4 pool.
 */
public enum NetworkSoftwareFixture {
    NFTABLES("nftables service reloads", List.of("nft"), List.of("nftables.conf"), "", "nft -f /etc/nftables.conf"),

    NFTABLES_CLOSED("firewall drops all forwarded traffic", List.of("nft"), List.of("nftables.conf"), "", """
            cat >/etc/nftables.conf <<END
            flush ruleset
            table inet filter {
              chain forward { type filter hook forward priority filter; policy drop; }
            }
            END
            nft -f /etc/nftables.conf
            """),

    FIREWALLD("firewalld starts", List.of("firewalld", "dbus-daemon"), List.of("firewalld"), "", """
            mkdir -p /run/dbus /run/firewalld
            dbus-daemon --system --fork
            firewalld --nofork --nopid &
            until firewall-cmd --state; do sleep 0.2; done
            """),

    UFW("ufw is enabled", List.of("ufw", "iptables"), List.of("ufw", "default"), "", "ufw --force enable"),

    DOCKER("Docker starts", List.of("dockerd", "iptables"), List.of("docker"), "", """
            mount -t cgroup2 cgroup2 /sys/fs/cgroup
            dockerd --data-root $LAB/docker --exec-root /run/docker >$LAB/dockerd.log 2>&1 &
            until iptables -S DOCKER-USER && docker version; do sleep 0.2; done
            """),

    NETWORKD("systemd-networkd starts", List.of("/lib/systemd/systemd-networkd"), List.of("systemd"), "", """
            mount -o remount,ro /sys
            mkdir -p /run/systemd/netif /etc/systemd/network
            chown systemd-network: /run/systemd/netif
            printf '[Match]\\nName=eth0\\n[Network]\\nAddress=%s/32\\n[Route]\\nGateway=169.254.1.1\\nGatewayOnLink=yes\\n' $SELF \\
                >/etc/systemd/network/eth0.network
            /lib/systemd/systemd-networkd >$LAB/networkd.log 2>&1 &
            until grep -q configured /run/systemd/netif/links/*; do sleep 0.2; done
            """),

    NETWORK_MANAGER(
            "NetworkManager starts", List.of("NetworkManager", "dbus-daemon"), List.of("NetworkManager"), "", """
            mkdir -p /run/dbus $LAB/state
            mount --bind $LAB/state /var/lib/NetworkManager
            dbus-daemon --system --fork
            NetworkManager --no-daemon >$LAB/manager.log 2>&1 &
            until nmcli general status; do sleep 0.2; done
            """),

    DHCLIENT("dhclient changes the address", List.of("dhclient", "dnsmasq"), List.of("resolv.conf"), """
            line=$(ip route get $SELF | sed 's/.* dev \\([^ ]*\\) .*/\\1/;q')
            ip addr add 198.18.0.1/24 dev $line
            dnsmasq --port=0 --interface=$line --bind-interfaces --dhcp-range=198.18.0.50,198.18.0.60,1h \\
                --dhcp-leasefile=$LAB/leases --pid-file=$LAB/dnsmasq.pid --user=root
            """, """
            dhclient -1 -lf $LAB/client -pf /run/dhclient.pid eth0
            ip addr del $SELF/32 dev eth0
            ip route replace default via 198.18.0.1 dev eth0
            """),

    HAPROXY("HAProxy in front of the managers", List.of("haproxy", "nft"), List.of(), """
            cat >$LAB/haproxy.cfg <<END
            defaults
              mode tcp
              timeout connect 2s
              timeout client 50s
              timeout server 50s
            listen managers
              bind :7443
              server m1 10.77.0.11:7443 check
              server m2 10.77.0.12:7443 check
            END
            haproxy -D -f $LAB/haproxy.cfg
            """, """
            nft -f - <<END
            table ip lab-front {
              chain to { type nat hook output priority -100; ip daddr 10.77.0.0/16 tcp dport 7443 dnat to $VPN:7443; }
              chain old { type filter hook output priority 0; ip daddr 10.77.0.0/16 tcp dport 7443 drop; }
            }
            END
            """),

    WG_QUICK(
            "wg-quick full tunnel",
            List.of("wg-quick"),
            List.of(),
            """
            umask 077
            wg genkey >$LAB/server; wg genkey >$LAB/client
            printf '[Interface]\\nPrivateKey=%s\\nListenPort=51999\\nAddress=172.30.1.1/24\\n[Peer]\\nPublicKey=%s\\nAllowedIPs=172.30.1.2/32\\n' \\
                $(cat $LAB/server) $(wg pubkey <$LAB/client) >$LAB/vpns.conf
            printf '[Interface]\\nPrivateKey=%s\\nAddress=172.30.1.2/24\\n[Peer]\\nPublicKey=%s\\nAllowedIPs=0.0.0.0/0\\nEndpoint=%s:51999\\n' \\
                $(cat $LAB/client) $(wg pubkey <$LAB/server) $VPN >$LAB/vpnc.conf
            wg-quick up $LAB/vpns.conf
            """,
            "wg-quick up $LAB/vpnc.conf; ping -c 1 -W 5 $WEB"),

    OPENVPN("OpenVPN full tunnel", List.of("openvpn"), List.of(), """
            openvpn --genkey secret $LAB/key
            openvpn --dev tun --ifconfig 172.30.2.1 172.30.2.2 --secret $LAB/key --cipher AES-256-CBC --log $LAB/server.log --daemon
            """, """
            ip route add 169.254.1.1 dev eth0
            openvpn --dev tun --remote $VPN --ifconfig 172.30.2.2 172.30.2.1 --secret $LAB/key --cipher AES-256-CBC \\
                --redirect-gateway def1 --log $LAB/openvpn.log --daemon
            until ping -c 1 -W 1 172.30.2.1; do :; done
            """),

    OPENVPN_POOL("OpenVPN with a route for the address pool", List.of("openvpn"), List.of(), """
            openvpn --genkey secret $LAB/key
            openvpn --dev tun --ifconfig 172.30.2.1 172.30.2.2 --secret $LAB/key --cipher AES-256-CBC --log $LAB/server.log --daemon
            """, """
            openvpn --dev tun --remote $VPN --ifconfig 172.30.2.2 172.30.2.1 --secret $LAB/key --cipher AES-256-CBC \\
                --route ${POOL%/*} 255.255.0.0 --log $LAB/openvpn.log --daemon
            until ping -c 1 -W 1 172.30.2.1; do :; done
            """),

    LAYER_2("OpenVPN as a layer-2 VPN", List.of("openvpn"), List.of(), """
            openvpn --genkey secret $LAB/key
            openvpn --dev tap --ifconfig 172.30.3.1 255.255.255.0 --secret $LAB/key --cipher AES-256-CBC --log $LAB/server.log --daemon
            """, """
            openvpn --dev tap --remote $VPN --ifconfig 172.30.3.2 255.255.255.0 --secret $LAB/key --cipher AES-256-CBC \\
                --log $LAB/openvpn.log --daemon
            until ping -c 1 -W 1 172.30.3.1; do :; done
            """),

    /** The strongSwan IPsec VPN. It uses userspace ESP, because not every test kernel supports ESP. */
    STRONGSWAN(
            "strongSwan full tunnel",
            List.of("ipsec", "/usr/lib/ipsec/charon"),
            List.of("ipsec.conf", "ipsec.secrets", "strongswan.conf"),
            """
            cat >$LAB/strongswan.conf <<END
            charon {
              load_modular = yes
              plugins {
                include /etc/strongswan.d/charon/*.conf
                kernel-libipsec { load = yes
                  allow_peer_ts = yes }
                kernel-netlink { fwmark = !0x42 }
                socket-default { fwmark = 0x42 }
              }
            }
            END
            cp $LAB/strongswan.conf /etc/strongswan.conf
            printf 'conn vpn\\n keyexchange=ikev2\\n authby=secret\\n left=%s\\n leftsubnet=0.0.0.0/0\\n right=%%any\\n rightsourceip=172.30.4.0/24\\n auto=add\\n' \\
                $VPN >/etc/ipsec.conf
            echo ': PSK "of a laboratory"' >/etc/ipsec.secrets
            ipsec start
            # The client does not retry if the server rejects it for lack of a connection.
            until ipsec statusall | grep -q "vpn:"; do sleep 0.2; done
            """,
            """
            cp $LAB/strongswan.conf /etc/strongswan.conf
            printf 'conn vpn\\n keyexchange=ikev2\\n authby=secret\\n left=%s\\n leftsourceip=%%config\\n right=%s\\n rightsubnet=0.0.0.0/0\\n auto=start\\n' \\
                $SELF $VPN >/etc/ipsec.conf
            echo ': PSK "of a laboratory"' >/etc/ipsec.secrets
            ipsec start
            until ipsec status | grep -q INSTALLED; do sleep 0.2; done
            """),

    NEBULA("Nebula", List.of("nebula", "nebula-cert"), List.of(), """
            cd $LAB
            nebula-cert ca -name lab
            nebula-cert sign -name server -ip 192.168.99.1/24
            nebula-cert sign -name client -ip 192.168.99.2/24
            for end in server client; do
            cat >$end.yml <<END
            pki: { ca: $LAB/ca.crt, cert: $LAB/$end.crt, key: $LAB/$end.key }
            static_host_map: { "192.168.99.1": ["$VPN:4242"] }
            lighthouse: { am_lighthouse: $([ $end = server ] && echo true || echo false), hosts: [$([ $end = server ] || echo '"192.168.99.1"')] }
            listen: { host: 0.0.0.0, port: 4242 }
            firewall: { outbound: [{ port: any, proto: any, host: any }], inbound: [{ port: any, proto: any, host: any }] }
            END
            done
            nebula -config server.yml >server.log 2>&1 &
            """, """
            nebula -config $LAB/client.yml >$LAB/client.log 2>&1 &
            until ping -c 1 -W 1 192.168.99.1; do :; done
            """),

    TAILSCALE("Tailscale routing and firewall rules", List.of("iptables"), List.of(), "", """
            ip tuntap add tailscale0 mode tun
            ip addr add 100.101.102.103/32 dev tailscale0
            ip link set tailscale0 up
            ip rule add pref 5210 fwmark 0x80000/0xff0000 table main
            ip rule add pref 5230 fwmark 0x80000/0xff0000 table default
            ip rule add pref 5250 fwmark 0x80000/0xff0000 unreachable
            ip rule add pref 5270 table 52
            ip route add $POOL dev tailscale0 table 52
            iptables -N ts-input
            iptables -I INPUT -j ts-input
            iptables -A ts-input -s 100.64.0.0/10 ! -i tailscale0 -j DROP
            """),

    TAILSCALE_EXIT(
            "Tailscale rules with an exit node",
            List.of("iptables", "wg-quick"),
            List.of(),
            """
            umask 077
            wg genkey >$LAB/server; wg genkey >$LAB/client
            printf '[Interface]\\nPrivateKey=%s\\nListenPort=51998\\n[Peer]\\nPublicKey=%s\\nAllowedIPs=100.101.102.103/32\\n' \\
                $(cat $LAB/server) $(wg pubkey <$LAB/client) >$LAB/exit.conf
            wg-quick up $LAB/exit.conf
            """,
            // The tunnel must be functional, because the agent's WireGuard packets are routed into it.
            TAILSCALE.script.replace("ip tuntap add tailscale0 mode tun", "wireguard-go tailscale0") + """
            wg set tailscale0 private-key $LAB/client fwmark 0x80000 \\
                peer $(wg pubkey <$LAB/server) endpoint $VPN:51998 allowed-ips 0.0.0.0/0
            ip route add default dev tailscale0 table 52
            ping -c 1 -W 5 $WEB
            """),
    PROVIDER("ISP subnet within 100.64.0.0/10", List.of(), List.of(), "", """
            ip addr add 100.70.1.2/10 dev eth0
            """),

    IPV6_OFF("IPv6 is disabled", List.of("sysctl"), List.of(), "", """
            sysctl -w net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
            """),

    STRICT("strict rp_filter", List.of("sysctl"), List.of(), "", """
            for each in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 1 >$each; done
            """),

    MTU("MTU of 1,400", List.of(), List.of(), "", "ip link set eth0 mtu 1400");

    private final String title;
    private final String programs;
    private final String configFiles;
    private final String serverScript;
    private final String script;

    /**
     * Creates a fixture for one third-party program.
     *
     * @param programs the required executables
     * @param configFiles the files and directories in {@code /etc} that the scripts modify
     * @param serverScript the script that runs first, on the VPN server or on the host's upstream router; may be empty
     * @param script the script that starts the software and returns once it is active
     */
    NetworkSoftwareFixture(
            String title, List<String> programs, List<String> configFiles, String serverScript, String script) {
        this.title = title;
        this.programs = String.join(" ", programs);
        this.configFiles = String.join(" ", configFiles);
        this.serverScript = serverScript;
        this.script = script;
    }

    String title() {
        return title;
    }

    List<String> programs() {
        return splitWords(programs);
    }

    List<String> configFiles() {
        return splitWords(configFiles);
    }

    /**
     * Returns whether this third-party software needs a server on the host's local network. An example is the DHCP
     * server of a home router.
     */
    boolean serverIsOnLink() {
        return this == DHCLIENT;
    }

    /**
     * Returns whether this software is a firewall configured to block traffic. The agent only reports such a firewall.
     */
    boolean blocksTraffic() {
        return this == UFW || this == NFTABLES_CLOSED;
    }

    /**
     * Writes the setup scripts of all third-party programs to a directory. Non-Java tests use them. Run {@code
     * NAME.server} before {@code NAME}.
     */
    public static void writeScripts(Path directory) {
        for (NetworkSoftwareFixture software : values()) {
            TestFileUtils.write(directory.resolve(software.name()), software.script);
            TestFileUtils.write(directory.resolve(software.name() + ".server"), software.serverScript);
        }
    }

    String serverScript() {
        return serverScript;
    }

    String script() {
        return script;
    }

    private static List<String> splitWords(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
    }
}
