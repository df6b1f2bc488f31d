package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.netns.NamespaceHost;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new user has one manager and adds a phone, with no other setting. */
@Tag("devices")
@Tag("smoke")
final class FirstDeviceTest extends LabTest {
    FirstDeviceTest() {
        super(1, "step", "takes");
    }

    @Test
    void aPhoneFindsTheServerByName() {
        NamespaceHost phone = host("phone");
        table.row("device add, wg-quick up", Durations.measure(() -> wgQuick(phone, deviceFile(phone, "phone.conf"))));
        String ping = "mount --bind /run/resolv.conf /etc/resolv.conf; RES_OPTIONS=timeout:1 ping -c 1 -W 1 m1";
        table.row(
                "ping m1",
                await("the server answers", () -> phone.run("sh", "-ec", ping).ok()));
        route(fabric.manager(), "0.0.0.0/0");
        assertTrue(fabric.manager()
                .runCli("device", "add", "laptop", "--exit", "--qr")
                .matches("(?s).*AllowedIPs = 0.0.0.0/0.*▀.*"));
        fabric.runCliJson("device", "remove", "phone");
        await("the phone is cut off", () -> !phone.reaches(fabric.manager().v4()));
    }
}
