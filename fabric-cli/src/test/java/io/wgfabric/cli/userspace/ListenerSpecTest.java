package io.wgfabric.cli.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListenerSpecTest {
    @ParameterizedTest
    @CsvSource({
        "SOCKS5, 1080, SOCKS5 proxy on 127.0.0.1:1080",
        "HTTP_PROXY, [::]:3128, HTTP proxy on [::]:3128",
        "FORWARD, 53=[fd00::1]:53/udp, Forwarding 127.0.0.1:53/udp to [fd00::1]:53",
        "FORWARD, 0.0.0.0:1=db-1:2/tcp, Forwarding 0.0.0.0:1 to db-1:2",
        "EXPOSE, 80=8080, Forwarding overlay port 80 to 127.0.0.1:8080"
    })
    void parsesAddresses(ListenerSpec.Kind kind, String text, String description) {
        assertEquals(description, ListenerSpec.parse(kind, text).describe());
    }

    @ParameterizedTest
    @CsvSource({
        "SOCKS5, :1080",
        "SOCKS5, localhost",
        "SOCKS5, 0",
        "HTTP_PROXY, 65536",
        "FORWARD, 1=2",
        "FORWARD, 1=a:2/sctp",
        "EXPOSE, a:1=2",
        "EXPOSE, 80"
    })
    void rejectsMalformedValues(ListenerSpec.Kind kind, String text) {
        assertThrows(IllegalArgumentException.class, () -> ListenerSpec.parse(kind, text));
    }
}
