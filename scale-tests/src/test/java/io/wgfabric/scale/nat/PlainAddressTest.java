package io.wgfabric.scale.nat;

/** Addresses change, and the manager has no name. */
final class PlainAddressTest extends AddressTest {
    PlainAddressTest() {
        super(false);
    }
}
