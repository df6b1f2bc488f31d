package io.wgfabric.scale.nat;

import org.junit.jupiter.api.Tag;

/** Addresses change, and the manager has no name. */
@Tag("roaming")
final class PlainAddressTest extends AddressTest {
    PlainAddressTest() {
        super(false);
    }
}
