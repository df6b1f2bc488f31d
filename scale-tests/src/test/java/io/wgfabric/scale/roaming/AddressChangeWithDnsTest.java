package io.wgfabric.scale.roaming;

import org.junit.jupiter.api.Tag;

/** Tests IP address changes when the manager advertises a DNS name that tracks its address. */
@Tag("roaming")
final class AddressChangeWithDnsTest extends AbstractAddressChangeTest {
    AddressChangeWithDnsTest() {
        super(true);
    }
}
