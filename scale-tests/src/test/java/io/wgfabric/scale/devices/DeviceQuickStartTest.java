package io.wgfabric.scale.devices;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.machine.Durations;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that a phone can be added to a single-manager cluster with default settings. */
@Tag("devices")
@Tag("smoke")
final class DeviceQuickStartTest extends NamespaceTestBase {
    DeviceQuickStartTest() {
        super(1, "step", "duration");
    }

    @Test
    void deviceReachesManagerByName() {
        NamespaceTestHost phone = addHost("phone");
        table.addRow(
                "device add, wg-quick up", Durations.measure(() -> wgQuickUp(phone, addDevice(phone, "phone.conf"))));
        String ping = "mount --bind /run/resolv.conf /etc/resolv.conf; RES_OPTIONS=timeout:1 ping -c 1 -W 1 m1";
        BooleanSupplier replies = () -> phone.run("sh", "-ec", ping).ok();
        table.addRow("ping m1", await("m1 to reply to a ping by name", replies));
        advertiseAndApprove(cluster.manager(), "0.0.0.0/0");
        assertTrue(cluster.manager()
                .runCli("device", "add", "laptop", "--use-exit-node", "--qr")
                .matches("(?s).*AllowedIPs = 0.0.0.0/0.*▀.*"));
        cluster.runCliJson("device", "remove", "phone");
        await(
                "the removed device to lose access",
                () -> !phone.reaches(cluster.manager().v4()));
    }
}
