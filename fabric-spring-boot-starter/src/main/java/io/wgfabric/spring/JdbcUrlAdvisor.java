package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Adds the peer's socket factory to each JDBC URL with an overlay host while Spring Boot binds it. That covers every
 * connection pool, and tools such as Flyway that have a URL of their own.
 */
final class JdbcUrlAdvisor implements ConfigurationPropertiesBindHandlerAdvisor {
    /** Matches the hosts of a URL, except one for Testcontainers, which ignores them. Oracle's follow an "@". */
    private static final Pattern JDBC_URL = Pattern.compile(
            "jdbc:(?!tc:)(?:oracle:.*@(?:\\w*:?//)?|[\\w:-]+//(?:[^/?;]*@)?)(?<hosts>[\\w.,:\\[\\]-]+)");

    private final BeanFactory beans;

    JdbcUrlAdvisor(BeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public @Nullable Object onSuccess(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
                return super.onSuccess(
                        name, target, context, result instanceof String text ? route(name, text) : result);
            }
        };
    }

    private String route(ConfigurationPropertyName property, String value) {
        Matcher url = JDBC_URL.matcher(value);
        if (!url.lookingAt() || value.contains("socketFactory")) {
            return value;
        }
        FabricPeer peer = beans.getBean(FabricPeer.class);
        var clients = beans.getBean(FabricPeerProperties.class).clients();
        if (Stream.of(url.group("hosts").split(","))
                .map(host -> host.replaceFirst(":[^]]*$", ""))
                .noneMatch(host -> clients.usesOverlay(peer, host))) {
            return value;
        }
        if (!url.group().contains(":postgresql:")) {
            throw new FabricStartupException(
                    property + " has an overlay host, but only the PostgreSQL driver is configured automatically",
                    "Add a socket factory to the URL. If the database is not on the overlay, add its host to"
                            + " fabric.peer.clients.direct-hosts.");
        }
        return value + (value.contains("?") ? "&" : "?") + "socketFactory=" + FabricSocketFactory.class.getName()
                + "&socketFactoryArg=" + peer.id();
    }
}
