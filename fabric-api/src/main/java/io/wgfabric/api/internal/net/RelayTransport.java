package io.wgfabric.api.internal.net;

import io.wgfabric.api.common.TextEnum;

/** The protocol between a node and a relay. */
public enum RelayTransport implements TextEnum {
    UDP,
    TLS
}
