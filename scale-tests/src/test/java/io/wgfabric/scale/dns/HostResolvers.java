package io.wgfabric.scale.dns;

import java.util.Map;
import java.util.TreeMap;

/** The kinds of system resolver that the DNS tests cover. */
final class HostResolvers {
    private static final String START_DBUS = "mkdir -p /run/dbus /run/systemd; dbus-daemon --system --fork\n";
    private static final String RESOLVCONF_SETUP = """
        mkdir -p /run/resolvconf/interface; ln -sf /run/resolvconf/resolv.conf /etc/resolv.conf; touch /run/resolvconf/enable-updates
        printf 'nameserver %s\\nsearch lan.example\\n' $1 | resolvconf -a eth0.dhcp
        """;

    /**
     * The setup script for each DNS resolver, by Debian package name. A script makes a host use that resolver with the
     * DNS server in its first argument.
     */
    static final Map<String, String> SETUP = new TreeMap<>(Map.of(
            "systemd-resolved",
            "useradd -r systemd-resolve || :\n" + START_DBUS + """
        ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
        /lib/systemd/systemd-resolved >/run/resolved.log 2>&1 &
        until resolvectl dns eth0 $1; do sleep 0.1; done
        resolvectl domain eth0 lan.example
        """,
            "network-manager",
            START_DBUS + """
        printf '[main]\\ndns=dnsmasq\\nrc-manager=file\\n[global-dns]\\nsearches=lan.example\\n[global-dns-domain-*]\\nservers=%s\\n' $1 >/etc/NetworkManager/NetworkManager.conf
        NetworkManager --no-daemon --state-file=/run/state >/run/manager.log 2>&1 &
        until nmcli general reload dns-full; do sleep 0.1; done
        """,
            "resolvconf",
            RESOLVCONF_SETUP,
            "openresolv",
            RESOLVCONF_SETUP,
            "libc-bin",
            "printf 'nameserver %s\\nsearch lan.example\\n' $1 >/etc/resolv.conf"));

    private HostResolvers() {}
}
