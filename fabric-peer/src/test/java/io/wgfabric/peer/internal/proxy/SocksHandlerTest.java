package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SocksHandlerTest extends ProxyTestBase {
    private static final HexFormat HEX = HexFormat.of();

    /** Sends the greeting and a request at once. */
    private Socket request(String hex) throws IOException {
        Socket client = connect(server.bindSocks(ANY_PORT, OVERLAY));
        client.getOutputStream().write(HEX.parseHex("05010005" + hex));
        assertEquals("0500", read(client, 2));
        return client;
    }

    private static String read(Socket socket, int count) throws IOException {
        return HEX.formatHex(socket.getInputStream().readNBytes(count));
    }

    @ParameterizedTest
    @ValueSource(strings = {"030161", "01c0000201", "0420010db8000000000000000000000001"})
    void connectsAndKeepsEarlyData(String address) throws IOException {
        Socket client = request("0100%s%04x6869".formatted(address, port));
        Socket origin = accept();
        assertEquals("050000017f000001%04x".formatted(origin.getPort()), read(client, 10));
        expect(origin, "hi");
        pass(origin, client, "reply");
    }

    @ParameterizedTest
    @CsvSource({"01000301610001, 0505", "010003017a0050, 0504", "02000301610050, 0507"})
    void reportsRefusalUnknownHostAndUnsupportedCommand(String request, String reply) throws IOException {
        assertEquals(reply, read(request(request), 2));
    }

    @Test
    void rejectsClientThatRequiresAuthentication() throws IOException {
        Socket client = connect(server.bindSocks(ANY_PORT, OVERLAY));
        client.getOutputStream().write(HEX.parseHex("050102"));
        assertEquals("05ff", read(client, 3));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "no password method,   050100,                                        05ff",
        "wrong password,       050102 01 0175 027078 050100 030161 0001,      0502 01ff",
        "partial password,     050102 01 0175 0170 050100 030161 0001,        0502 01ff",
        "empty password,       050102 01 0175 00 050100 030161 0001,          0502 01ff",
        "wrong username,       050102 01 0176 027077 050100 030161 0001,      0502 01ff",
        "second attempt,       050102 01 0175 00 01 0175 027077,              0502 01ff",
        "UDP,                  050102 01 0175 027077 050300 030161 0001,      0502 0100 05070001000000000000",
        "TCP to a closed port, 05020002 01 0175 027077 050100 030161 0001,    0502 0100 05050001000000000000"
    })
    void servesOnlyTcpAndOnlyWithItsCredential(String description, String sent, String expected) throws IOException {
        Socket client = register(new Socket(LOOPBACK, port));
        client.getOutputStream().write(HEX.parseHex(sent.replace(" ", "")));
        client.shutdownOutput();
        new SocksHandler(OVERLAY, new SocksCredential("u", "pw")).serve(register(new ProxySession(accept())));
        assertEquals(
                expected.replace(" ", ""), HEX.formatHex(client.getInputStream().readAllBytes()), description);
    }

    @Test
    void relaysOnlyValidDatagramsOfItsClient() throws IOException {
        var echo = register(new DatagramSocket(ANY_PORT));
        var client = register(new DatagramSocket(ANY_PORT));
        Socket control = request("03000100000000%04x".formatted(client.getLocalPort()));
        int relay = HexFormat.fromHexDigits(read(control, 10).substring(16));
        String destination = "030161%04x".formatted(echo.getLocalPort());
        sendDatagram(register(new DatagramSocket(ANY_PORT)), relay, "000000" + destination + "01");
        for (String datagram : List.of("00", "000001" + destination + "02", "000000" + destination + "03")) {
            sendDatagram(client, relay, datagram);
        }
        echo.send(receive(echo));
        DatagramPacket reply = receive(client);
        assertEquals(
                "000000017f000001%04x03".formatted(echo.getLocalPort()),
                HEX.formatHex(reply.getData(), 0, reply.getLength()));
        control.close();
        awaitSessions(0);
    }

    @Test
    void datagramsStayWithAReplicaWhileItIsListed() throws IOException {
        InetAddress other = InetAddress.getByName("127.0.0.2");
        var answers = List.of(List.of(LOOPBACK, other), List.of(other, LOOPBACK), List.of(other))
                .iterator();
        var overlay = new HostSocketProvider() {
            @Override
            public List<InetAddress> resolve(String host) {
                return answers.next();
            }
        };
        List<InetAddress> sent = new ArrayList<>();
        var socket = register(new DatagramSocket(ANY_PORT) {
            @Override
            public void send(DatagramPacket packet) {
                sent.add(packet.getAddress());
            }
        });
        var association = new UdpAssociation(overlay, socket, socket, LOOPBACK, 0);
        byte[] request = HEX.parseHex("0000000301610050");

        for (int i = 0; i < 3; i++) {
            association.forwardRequest(new DatagramPacket(request, request.length, LOOPBACK, 1));
        }

        assertEquals(List.of(LOOPBACK, LOOPBACK, other), sent);
    }

    private static void sendDatagram(DatagramSocket socket, int relay, String hex) throws IOException {
        socket.send(new DatagramPacket(HEX.parseHex(hex), hex.length() / 2, LOOPBACK, relay));
    }
}
