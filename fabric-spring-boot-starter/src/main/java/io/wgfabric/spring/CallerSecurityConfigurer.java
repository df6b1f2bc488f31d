package io.wgfabric.spring;

import io.wgfabric.peer.tomcat.OverlayConnector;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.Objects;
import org.springframework.context.ApplicationContext;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.web.access.ExceptionTranslationFilter;
import org.springframework.util.ClassUtils;

/** Authenticates a request as its calling node. Spring Security applies this to every {@code HttpSecurity}. */
final class CallerSecurityConfigurer extends AbstractHttpConfigurer<CallerSecurityConfigurer, HttpSecurity> {
    @Override
    @SuppressWarnings("unchecked") // A class literal has no type argument.
    public void init(HttpSecurity http) {
        FabricPeerProperties properties = Objects.requireNonNull(http.getSharedObject(ApplicationContext.class))
                .getBeanProvider(FabricPeerProperties.class)
                .getIfAvailable();
        if (properties == null
                || !properties.security().enabled()
                || properties.server().listen() == FabricPeerProperties.Listen.HOST
                || !ClassUtils.isPresent(
                        "org.apache.catalina.connector.Connector", getClass().getClassLoader())) {
            return;
        }
        // After the application's own authentication, and after session management, which would see a new login each
        // time.
        http.addFilterBefore(new CallerFilter(getSecurityContextHolderStrategy()), ExceptionTranslationFilter.class);
        CsrfConfigurer<HttpSecurity> csrf = http.getConfigurer(CsrfConfigurer.class);
        if (csrf != null) {
            csrf.ignoringRequestMatchers(CallerSecurityConfigurer::isFromProgramOnNode);
        }
    }

    private static boolean isFromProgramOnNode(HttpServletRequest request) {
        return !CallerAuthentication.mayBeBrowser(request::getHeader)
                && OverlayConnector.caller(request).isPresent();
    }

    private record CallerFilter(SecurityContextHolderStrategy contexts) implements Filter {
        @Override
        public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
                throws IOException, ServletException {
            Authentication user = contexts.getContext().getAuthentication();
            if (user == null || user instanceof AnonymousAuthenticationToken) {
                OverlayConnector.caller(request)
                        .ifPresent(
                                node -> contexts.setContext(new SecurityContextImpl(new CallerAuthentication(node))));
            }
            chain.doFilter(request, response);
        }
    }
}
