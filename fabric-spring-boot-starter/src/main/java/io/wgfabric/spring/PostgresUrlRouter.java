package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.annotation.Bean;

/**
 * Adds the peer's socket factory to each PostgreSQL JDBC URL with an overlay host, while Spring binds it to {@code
 * ConfigurationProperties} or injects it with {@code Value}. That covers every connection pool, and tools such as Flyway
 * that have a URL of their own.
 */
final class PostgresUrlRouter implements ConfigurationPropertiesBindHandlerAdvisor {
    private static final Pattern POSTGRES_URL = Pattern.compile("jdbc:([\\w-]+:)?postgresql:");

    private final BeanFactory beans;

    PostgresUrlRouter(BeanFactory beans) {
        this.beans = beans;
    }

    static boolean isPostgresUrl(String value) {
        return POSTGRES_URL.matcher(value).lookingAt();
    }

    static boolean hasSocketFactory(String value) {
        return value.startsWith("jdbc:") && value.contains("socketFactory");
    }

    @Bean
    static BeanFactoryPostProcessor fabricPostgresValueResolver() {
        return (ConfigurableListableBeanFactory beans) -> {
            // A first resolver would keep Spring from adding its own for placeholders. Spring Boot normally has added
            // one.
            if (beans.hasEmbeddedValueResolver()) {
                beans.addEmbeddedValueResolver(new PostgresUrlRouter(beans)::route);
            }
        };
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public @Nullable Object onSuccess(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
                return super.onSuccess(name, target, context, result instanceof String text ? route(text) : result);
            }
        };
    }

    private String route(String value) {
        if (!isPostgresUrl(value) || hasSocketFactory(value)) {
            return value;
        }
        var clients = beans.getBean(FabricPeerProperties.class).clients();
        Predicate<String> isOverlayHost =
                host -> beans.getBean(FabricPeer.class).isOverlayHost(host);
        if (HostExtractor.hostsOfDatabaseUrl(value).stream()
                .noneMatch(host -> clients.usesOverlay(isOverlayHost, host))) {
            return value;
        }
        return value + (value.contains("?") ? "&" : "?") + "socketFactory=" + FabricSocketFactory.class.getName()
                + "&socketFactoryArg=" + beans.getBean(FabricPeer.class).id();
    }
}
