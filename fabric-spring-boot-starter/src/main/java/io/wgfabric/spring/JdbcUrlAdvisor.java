package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import java.util.Objects;
import java.util.function.Supplier;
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
 * connection pool, and tools such as Flyway that have a URL of their own. Rejects such a URL for a driver that it
 * cannot configure, including any R2DBC driver.
 */
final class JdbcUrlAdvisor implements ConfigurationPropertiesBindHandlerAdvisor {
    /** Matches a URL up to its list of hosts, unless the driver ignores them. Oracle's follow an "@". */
    private static final Pattern DATABASE_URL = Pattern.compile("(?is)\\s*(?:jdbc|r2dbc):(?!tc:|h2:mem:|h2:file:)"
            + "(?:(?:oracle:.*@(?:\\w*:?//)?|[\\w:+-]+//(?:[^/?;]*@)?)(?<hosts>[^/?;]*))?");

    /** Captures an IPv6 address, or else a name or an IPv4 address. */
    private static final String HOST = "[\\s\\[{\"']*+((?<=[\\[=])(?:\\p{XDigit}*:){2}[\\p{XDigit}:.]*+|[\\w.-]++)";

    private static final Pattern LISTED_HOST = Pattern.compile("(?:^|,)" + HOST + "(?!\\s*=)");
    private static final Pattern HOST_PARAMETER =
            Pattern.compile("(?i)(?:[(,;?&]\\s*(?:host|pghost|serverName|failoverPartner)|;\\s*server)\\s*=" + HOST);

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
        Matcher url = DATABASE_URL.matcher(value);
        if (!url.lookingAt() || (value.startsWith("jdbc:") && value.contains("socketFactory"))) {
            return value;
        }
        Supplier<FabricPeer> peer = () -> beans.getBean(FabricPeer.class);
        var clients = beans.getBean(FabricPeerProperties.class).clients();
        String hosts = Objects.requireNonNullElse(url.group("hosts"), "");
        if (Stream.concat(
                        LISTED_HOST.matcher(hosts).results(),
                        HOST_PARAMETER.matcher(value).results())
                .noneMatch(host -> clients.usesOverlay(peer, host.group(1)))) {
            return value;
        }
        if (!value.matches("jdbc:([\\w-]+:)?postgresql:.*")) {
            throw new FabricStartupException(
                    property + " has an overlay host, but only the PostgreSQL JDBC driver is configured automatically",
                    "Add a socket factory to a JDBC URL, or use a local forward. If the database is not on the"
                            + " overlay, add its host to fabric.peer.clients.direct-hosts.");
        }
        return value + (value.contains("?") ? "&" : "?") + "socketFactory=" + FabricSocketFactory.class.getName()
                + "&socketFactoryArg=" + peer.get().id();
    }
}
