package io.wgfabric.api.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressMaskTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "255.255.255.255",
                "165.90.195.61",
                "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
                "fd5a:a5c3:3c96:69e1:1e87:78d2:2db4:4b0f"
            })
    void clearsHostBitsForEveryPrefixLength(String text) {
        Address address = Address.parse(text);
        for (int length = 0; length <= address.bits(); length++) {
            int hostBits = address.bits() - length;
            assertEquals(
                    address.value().shiftRight(hostBits).shiftLeft(hostBits),
                    Prefix.of(address, length).address().value());
        }
        assertEquals(Address.parse(text), address, "masking must not modify the original address");
    }
}
