package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.JdkClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder;
import org.springframework.boot.http.client.reactive.JdkClientHttpConnectorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.http.client.ClientHttpRequestFactory;

/**
 * Lets the HTTP clients that Spring Boot builds reach the overlay. They use the JDK's client, which chooses a proxy for
 * each request without resolving the name.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ClientHttpRequestFactoryBuilder.class, ClientHttpRequestFactory.class})
final class OverlayHttpClientConfiguration {

    private static final Map<String, Object> DEFAULTS = Map.of(
            "spring.http.clients.imperative.factory", "jdk",
            "spring.http.clients.reactive.connector", "jdk");

    private OverlayHttpClientConfiguration() {}

    /** Not a condition, which AOT processing would freeze. */
    private static boolean isEnabled(Environment environment) {
        return environment.getProperty("fabric.peer.clients.http", Boolean.class, true);
    }

    @Bean
    static BeanFactoryPostProcessor fabricHttpClientDefaults(ConfigurableEnvironment environment) {
        return beans -> {
            if (isEnabled(environment)) {
                environment.getPropertySources().addLast(new MapPropertySource("fabricDefaults", DEFAULTS));
            }
        };
    }

    @Bean
    static BeanPostProcessor fabricHttpClientPostProcessor(BeanFactory beans, Environment environment) {
        if (!isEnabled(environment)) {
            return new BeanPostProcessor() {};
        }
        Consumer<HttpClient.Builder> routing = client -> client.proxy(new RoutingProxySelector(
                () -> beans.getBean(FabricPeer.class),
                beans.getBean(FabricPeerProperties.class).clients(),
                // A builder has no getter for the application's selector.
                client.build().proxy()));
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof JdkClientHttpRequestFactoryBuilder builder) {
                    return builder.withHttpClientCustomizer(routing);
                }
                if (bean instanceof JdkClientHttpConnectorBuilder builder) {
                    return builder.withHttpClientCustomizer(routing);
                }
                if (bean instanceof ClientHttpRequestFactoryBuilder || bean instanceof ClientHttpConnectorBuilder) {
                    throw new FabricStartupException(
                            bean.getClass().getSimpleName() + " would send requests for nodes to the host's network",
                            "Use the JDK's HTTP client, or set fabric.peer.clients.http=false.");
                }
                return bean;
            }
        };
    }

    /** Selects the peer's proxy for the overlay, and the client's or the JVM's proxy settings for other hosts. */
    private static final class RoutingProxySelector extends ProxySelector {
        private final Supplier<FabricPeer> peer;
        private final FabricPeerProperties.Clients clients;
        private final Optional<ProxySelector> own;

        RoutingProxySelector(
                Supplier<FabricPeer> peer, FabricPeerProperties.Clients clients, Optional<ProxySelector> own) {
            this.peer = peer;
            this.clients = clients;
            this.own = own;
        }

        @Override
        public List<Proxy> select(URI uri) {
            ProxySelector selector = clients.usesOverlay(host -> peer.get().isOverlayHost(host), uri.getHost())
                    ? peer.get().proxySelector()
                    : own.orElseGet(ProxySelector::getDefault);
            return selector == null ? List.of(Proxy.NO_PROXY) : selector.select(uri);
        }

        @Override
        public void connectFailed(URI uri, SocketAddress address, IOException failure) {
            // The JDK's client tries only the first proxy.
        }
    }
}
