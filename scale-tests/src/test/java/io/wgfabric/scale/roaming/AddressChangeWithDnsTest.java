package io.wgfabric.scale.roaming;

import org.junit.jupiter.api.Tag;

/** Tests IP address changes when the manager advertises a DNS name that tracks its address. */
@Tag("connections")
final class AddressChangeWithDnsTest extends AbstractAddressChangeTest {
    AddressChangeWithDnsTest() {
        super(true);
    }
}
