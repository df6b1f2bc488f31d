package io.wgfabric.api.identity;

import io.wgfabric.api.common.TextEnum;

/** The role of an operator or user. From {@code viewer} on, each role includes the permissions of those before it. */
public enum OperatorRole implements TextEnum {
    /** Can only download backups, which otherwise only an admin can. */
    BACKUP,
    VIEWER,
    OPERATOR,
    ADMIN;

    public static OperatorRole parse(String text) {
        for (OperatorRole role : values()) {
            if (role.text().equals(text)) {
                return role;
            }
        }
        throw new IllegalArgumentException("invalid operator role: must be 'viewer', 'operator', 'admin' or 'backup'");
    }
}
