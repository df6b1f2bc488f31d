package io.wgfabric.api.security;

import io.wgfabric.api.common.TextEnum;

/** The access level (role) of an operator or user. Each level includes the permissions of those before it. */
public enum AccessLevel implements TextEnum {
    VIEWER,
    OPERATOR,
    ADMIN;

    public static AccessLevel parse(String text) {
        for (AccessLevel access : values()) {
            if (access.text().equals(text)) {
                return access;
            }
        }
        throw new IllegalArgumentException("invalid operator role: must be 'viewer', 'operator' or 'admin'");
    }
}
