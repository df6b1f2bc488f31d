package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/** Makes the application a peer. An application that defines a {@link FabricPeer} bean gets the same integration. */
@AutoConfiguration
@Conditional(FabricPeerAutoConfiguration.OnPeerEnabled.class)
@EnableConfigurationProperties(FabricPeerProperties.class)
@Import({
    OverlayServerCustomizer.class,
    OverlayHttpClientConfiguration.class,
    ReactiveCallerConfiguration.class,
    DetachedPeerPostProcessor.class,
    PostgresUrlRouter.class,
    HostPortGuard.class,
    ServiceAnnouncer.class,
    PeerMonitoringConfiguration.class
})
public final class FabricPeerAutoConfiguration {
    private static final int MAX_TOKEN_BYTES = 64 * 1024;

    FabricPeerAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    FabricPeer fabricPeer(FabricPeerProperties properties) {
        File directory = properties.dataDirectory();
        FabricPeer.Builder builder = directory == null ? FabricPeer.builder() : FabricPeer.builder(directory.toPath());
        try {
            Optional.ofNullable(properties.idTokenFile()).map(File::toPath).ifPresent(builder::idTokenFile);
            Optional.ofNullable(properties.pin()).ifPresent(builder::pin);
            Optional.ofNullable(properties.name()).ifPresent(builder::name);
            return builder.token(token(properties))
                    .managers(properties.managers())
                    .startTimeout(properties.startTimeout())
                    .start();
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            throw new FabricStartupException(
                    "Cannot start the peer: " + e.getMessage(),
                    "Check fabric.peer.token, token-file or id-token-file, and that a manager is reachable."
                            + " For a token that every replica and restart can use, run 'fabric token create --role peer --tag TAG"
                            + (directory == null ? " --ephemeral" : "")
                            + " --uses unlimited', with the tag that your services and access policy expect."
                            + " To develop without a cluster, set fabric.peer.detached=true.",
                    e);
        }
    }

    private static @Nullable String token(FabricPeerProperties properties) throws IOException {
        String token = StringUtils.hasText(properties.token()) ? properties.token() : null;
        if (properties.tokenFile() == null) {
            return token;
        }
        if (token != null) {
            throw new FabricStartupException("Both fabric.peer.token and token-file are set", "Remove one of them.");
        }
        try (var in = new FileInputStream(properties.tokenFile())) {
            return new String(in.readNBytes(MAX_TOKEN_BYTES), StandardCharsets.UTF_8);
        }
    }

    @Bean
    static ClientPropertyGuard fabricClientPropertyGuard(
            ConfigurableListableBeanFactory beans, ConfigurableEnvironment environment) {
        return new ClientPropertyGuard(beans, environment);
    }

    /** Starts the peer before the application's beans. Spring destroys beans in reverse order, so it also stops last. */
    @Bean
    BeanFactoryInitializer<ListableBeanFactory> fabricPeerInitializer(ClientPropertyGuard guard) {
        return beans -> guard.checkRemainingProperties(beans.getBean(FabricPeer.class));
    }

    static final class OnPeerEnabled implements ConfigurationCondition {
        @Override
        public ConfigurationPhase getConfigurationPhase() {
            return ConfigurationPhase.REGISTER_BEAN;
        }

        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return isEnabled(Binder.get(context.getEnvironment()), Objects.requireNonNull(context.getBeanFactory()));
        }

        /** Also true without any property, because a missing environment variable must not open a host port. */
        static boolean isEnabled(Binder binder, ListableBeanFactory beans) {
            return binder.bind("fabric.peer.enabled", Boolean.class)
                    .orElseGet(() -> hasProperties(binder, "fabric.peer")
                            || hasPeerBean(beans)
                            || !FabricManagerProperties.isConfigured(binder));
        }

        private static boolean hasPeerBean(ListableBeanFactory beans) {
            return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, FabricPeer.class, true, false).length > 0;
        }

        private static boolean hasProperties(Binder binder, String prefix) {
            return binder.bind(prefix, Bindable.mapOf(String.class, String.class))
                    .isBound();
        }
    }
}
