package io.wgfabric.scale.roaming;

import org.junit.jupiter.api.Tag;

/** Tests IP address changes when the manager advertises only an IP address. */
@Tag("roaming")
final class AddressChangeWithoutDnsTest extends AbstractAddressChangeTest {
    AddressChangeWithoutDnsTest() {
        super(false);
    }
}
