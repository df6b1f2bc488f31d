package io.wgfabric.spring;

import static io.wgfabric.spring.BootCompatibility.call;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.wgfabric.peer.FabricPeer;
import java.util.Map;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The peer's health indicator and metrics, if the application has Actuator and Micrometer. */
@Configuration(proxyBeanMethods = false)
final class PeerMonitoringConfiguration {
    private PeerMonitoringConfiguration() {}

    @Bean
    @Conditional(OnHealthEnabled.class)
    static FactoryBean<?> fabricPeerHealthIndicator(BeanFactory beans) {
        return new FactoryBean<Object>() {
            @Override
            public Class<?> getObjectType() {
                return BootCompatibility.HEALTH_INDICATOR.orElseThrow();
            }

            @Override
            public Object getObject() {
                FabricPeer peer = beans.getBean(FabricPeer.class);
                return BootCompatibility.implement(getObjectType(), arguments -> health(peer));
            }
        };
    }

    private static Object health(FabricPeer peer) {
        Optional<String> problem = peer.trafficProblem();
        Map<String, String> details = problem.map(text -> Map.of("problem", text))
                .orElseGet(() -> Map.of("name", peer.name().text()));
        Object builder = call(BootCompatibility.HEALTH.orElseThrow(), problem.isEmpty() ? "up" : "down");
        return call(call(builder, "withDetails", details), "build");
    }

    static final class OnHealthEnabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Environment environment = context.getEnvironment();
            boolean byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
            return BootCompatibility.HEALTH_INDICATOR.isPresent()
                    && environment.getProperty("management.health.fabric-peer.enabled", Boolean.class, byDefault);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class MetricsConfiguration {
        @Bean
        MeterBinder fabricPeerMetrics(FabricPeer peer, ServiceAnnouncer announcer) {
            return registry -> {
                Gauge.builder("fabric.peer.up", () -> peer.trafficProblem().isEmpty() ? 1 : 0)
                        .description("Whether the peer can pass traffic")
                        .register(registry);
                Gauge.builder(
                                "fabric.peer.revision",
                                () -> peer.appliedRevision().number())
                        .description("The revision of the configuration that is in effect")
                        .register(registry);
                Gauge.builder("fabric.peer.services", announcer::announcedServices)
                        .description("The number of services that the application announces")
                        .register(registry);
            };
        }
    }
}
