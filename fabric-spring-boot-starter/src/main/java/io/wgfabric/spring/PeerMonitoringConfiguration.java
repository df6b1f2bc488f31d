package io.wgfabric.spring;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.wgfabric.peer.FabricPeer;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The peer's effect on liveness, and its health indicator and metrics if the application has Actuator and Micrometer. */
@Configuration(proxyBeanMethods = false)
final class PeerMonitoringConfiguration {
    private PeerMonitoringConfiguration() {}

    /**
     * Follows the change to {@code CORRECT} that Spring Boot publishes before the application's runners, which may never
     * return. The listener is added late, so that it comes after the one that records that state.
     */
    @Bean
    static ApplicationListener<ApplicationStartedEvent> fabricPeerLiveness(ConfigurableApplicationContext context) {
        return started -> context.addApplicationListener(event -> {
            if (event instanceof AvailabilityChangeEvent<?> change && change.getState() == LivenessState.CORRECT) {
                context.getBean(FabricPeer.class)
                        .failure()
                        .thenRun(() -> AvailabilityChangeEvent.publish(context, LivenessState.BROKEN));
            }
        });
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static final class HealthConfiguration {
        @Bean
        @ConditionalOnEnabledHealthIndicator("fabric-peer")
        HealthIndicator fabricPeerHealthIndicator(BeanFactory beans) {
            return () -> {
                FabricPeer peer = beans.getBean(FabricPeer.class);
                return peer.trafficProblem()
                        .or(beans.getBean(ServiceAnnouncer.class)::problem)
                        .map(problem -> Health.down().withDetail("problem", problem))
                        .orElseGet(
                                () -> Health.up().withDetail("name", peer.name().text()))
                        .build();
            };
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
