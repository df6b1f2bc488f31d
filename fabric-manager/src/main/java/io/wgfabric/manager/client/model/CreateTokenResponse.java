package io.wgfabric.manager.client.model;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.wgfabric.api.TokenInfo;
import org.jspecify.annotations.Nullable;

/**
 * A newly created join token. The token's secret appears nowhere else.
 *
 * @param token the secret token string
 * @param joinCommand the command to run on the joining host, or the link to open on a device
 * @param qr the link for a device as an SVG QR code; absent for other roles
 */
public record CreateTokenResponse(
        @JsonUnwrapped TokenInfo info,
        String token,
        String joinCommand,

        @Nullable String qr) {
    @Override
    public String toString() {
        return "CreateTokenResponse[" + info.id() + "]";
    }
}
