package io.wgfabric.scale.nat;

/** Addresses change, and the manager is found by a name that follows its address. */
final class NamedAddressTest extends AddressTest {
    NamedAddressTest() {
        super(true);
    }
}
