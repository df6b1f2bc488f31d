package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Adds the peer's socket factory to each PostgreSQL JDBC URL with an overlay host, while Spring binds it to {@code
 * ConfigurationProperties} or injects it with {@code Value}. That covers every connection pool, and tools such as Flyway
 * that have a URL of their own. Once the peer runs, the {@code Environment} also returns the changed URLs.
 */
final class PostgresUrlRouter implements ConfigurationPropertiesBindHandlerAdvisor, BeanPostProcessor {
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
            // A first resolver would keep Spring from adding its own for placeholders.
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

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof FabricPeer peer) {
            routeProperties(beans.getBean(ConfigurableEnvironment.class), peer);
        }
        return bean;
    }

    /** Puts the changed URLs of each property source just before it, which preserves the precedence. */
    private void routeProperties(ConfigurableEnvironment environment, FabricPeer peer) {
        // Added afterwards, because one property can extend the URL of another.
        Map<String, PropertySource<?>> overrides = new LinkedHashMap<>();
        for (PropertySource<?> source : environment.getPropertySources()) {
            Map<String, Object> urls = routedUrls(source, environment, peer);
            if (!urls.isEmpty()) {
                // Spring Boot recognizes environment variables by the type of their source and the end of its name.
                String name = "fabric-" + source.getName();
                overrides.put(
                        source.getName(),
                        source instanceof SystemEnvironmentPropertySource
                                ? new SystemEnvironmentPropertySource(name, urls)
                                : new MapPropertySource(name, urls));
            }
        }
        overrides.forEach(environment.getPropertySources()::addBefore);
    }

    private Map<String, Object> routedUrls(PropertySource<?> source, Environment environment, FabricPeer peer) {
        Map<String, Object> urls = new HashMap<>();
        if (source instanceof EnumerablePropertySource<?> listed) {
            for (String property : listed.getPropertyNames()) {
                String value = resolve(String.valueOf(source.getProperty(property)), environment);
                String routed = route(value, () -> peer);
                if (!routed.equals(value)) {
                    urls.put(property, routed);
                }
            }
        }
        return urls;
    }

    private static String resolve(String text, Environment environment) {
        try {
            return environment.resolvePlaceholders(text);
        } catch (IllegalArgumentException e) {
            // A variable of another program can look like a circular placeholder.
            return text;
        }
    }

    private String route(String value) {
        return route(value, () -> beans.getBean(FabricPeer.class));
    }

    private String route(String value, Supplier<FabricPeer> peer) {
        if (!isPostgresUrl(value) || hasSocketFactory(value)) {
            return value;
        }
        var clients = beans.getBean(FabricPeerProperties.class).clients();
        Predicate<String> isOverlayHost = host -> peer.get().isOverlayHost(host);
        if (HostExtractor.hostsOfDatabaseUrl(value).stream()
                .noneMatch(host -> clients.usesOverlay(isOverlayHost, host))) {
            return value;
        }
        return value + (value.contains("?") ? "&" : "?") + "socketFactory=" + FabricSocketFactory.class.getName()
                + "&socketFactoryArg=" + peer.get().id();
    }
}
