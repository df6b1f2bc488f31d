package io.wgfabric.manager.internal.identity;

/** A sign-in with a device code that is in progress (RFC 8628). Clients hold it only in encrypted form. */
record DeviceGrant(String deviceCode, String verifier) {
    @Override
    public String toString() {
        return "DeviceGrant";
    }
}
