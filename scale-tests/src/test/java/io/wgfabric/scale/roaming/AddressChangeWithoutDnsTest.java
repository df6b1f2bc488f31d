package io.wgfabric.scale.roaming;

import org.junit.jupiter.api.Tag;

/** Tests that nodes reconnect after one of them changes its IP address. The manager has no DNS name. */
@Tag("connections")
final class AddressChangeWithoutDnsTest extends AbstractAddressChangeTest {
    AddressChangeWithoutDnsTest() {
        super(false);
    }
}
