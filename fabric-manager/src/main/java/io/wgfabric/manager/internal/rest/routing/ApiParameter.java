package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.common.TextEnum;

/** Describes a request parameter in the OpenAPI document. A {@link TextEnum} type stands for its text form. */
public record ApiParameter(Location location, String name, Class<?> type, boolean required, String description) {
    /** The part of the request that carries a parameter. */
    public enum Location implements TextEnum {
        PATH,
        QUERY,
        HEADER
    }

    public static ApiParameter path(String name, Class<?> type, String description) {
        return new ApiParameter(Location.PATH, name, type, true, description);
    }
}
