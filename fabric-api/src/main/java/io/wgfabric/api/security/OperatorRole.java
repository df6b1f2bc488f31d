package io.wgfabric.api.security;

import io.wgfabric.api.common.TextEnum;

/** The role (role) of an operator or user. Each level includes the permissions of those before it. */
public enum OperatorRole implements TextEnum {
    VIEWER,
    OPERATOR,
    ADMIN;

    public static OperatorRole parse(String text) {
        for (OperatorRole role : values()) {
            if (role.text().equals(text)) {
                return role;
            }
        }
        throw new IllegalArgumentException("invalid operator role: must be 'viewer', 'operator' or 'admin'");
    }
}
