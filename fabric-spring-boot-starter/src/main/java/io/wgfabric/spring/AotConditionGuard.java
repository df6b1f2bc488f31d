package io.wgfabric.spring;

import io.wgfabric.spring.FabricPeerAutoConfiguration.OnPeerEnabled;
import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Stops an application whose AOT processing has left out a peer or a manager that it should now have, or the reverse. AOT
 * processing freezes all conditions, so this class has none, and evaluates those of the starter again.
 */
@AutoConfiguration
final class AotConditionGuard implements BeanFactoryPostProcessor {
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        // A training run lacks the settings of production, and serves nothing.
        if (AotDetector.useGeneratedArtifacts() && !RunMode.isTrainingRun()) {
            Binder binder = Binder.get(beans.getBean(Environment.class));
            requireSame("peer", contains(beans, FabricPeerProperties.class), OnPeerEnabled.isEnabled(binder, beans));
            requireSame(
                    "manager",
                    contains(beans, FabricManagerProperties.class),
                    FabricManagerProperties.isEnabled(binder));
        }
    }

    private static boolean contains(ConfigurableListableBeanFactory beans, Class<?> type) {
        return beans.getBeanNamesForType(type, true, false).length > 0;
    }

    private static void requireSame(String role, boolean built, boolean configured) {
        if (built != configured) {
            String property = "fabric." + role + ".enabled=";
            throw new FabricStartupException(
                    "The application is configured " + (configured ? "with" : "without") + " a " + role
                            + ", but AOT processing has built it " + (built ? "with" : "without") + " one",
                    "Build it again with " + property + configured + ", which needs no token and no cluster."
                            + " To run it as it was built, set " + property + built + ".");
        }
    }
}
