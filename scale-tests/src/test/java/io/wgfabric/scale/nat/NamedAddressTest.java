package io.wgfabric.scale.nat;

import org.junit.jupiter.api.Tag;

/** Addresses change, and the manager is found by a name that follows its address. */
@Tag("roaming")
final class NamedAddressTest extends AddressTest {
    NamedAddressTest() {
        super(true);
    }
}
