package io.wgfabric.spring;

import io.wgfabric.peer.RemoteNode;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Transient;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.web.authentication.preauth.PreAuthenticatedAuthenticationToken;

/** The calling node in Spring Security. Never stored in a session, because another connection could present its cookie. */
@Transient
final class CallerAuthentication extends PreAuthenticatedAuthenticationToken {
    private static final long serialVersionUID = 1;

    CallerAuthentication(RemoteNode node) {
        super(node, "", AuthorityUtils.createAuthorityList(node.selectors()));
    }

    /** A browser has its node's identity too, so it still needs a CSRF token. It sends Origin with any unsafe method. */
    static boolean mayBeBrowser(Function<String, @Nullable String> headers) {
        return Stream.of("Origin", "Referer", "Cookie").map(headers).anyMatch(Objects::nonNull);
    }

    /** Returns the ID, because a node may have chosen its name. */
    @Override
    public String getName() {
        return ((RemoteNode) getPrincipal()).id().text();
    }
}
