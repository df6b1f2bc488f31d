package io.wgfabric.spring;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingSupplier;

/** Defines the beans for {@link AutoConfigureTestFabric}. Tests with equal settings can share a context. */
record TestFabricContextCustomizer(AutoConfigureTestFabric settings) implements ContextCustomizer {
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        TestPropertyValues.of("fabric.peer.enabled=true", "fabric.peer.detached=false")
                .applyTo(context);
        var beans = (GenericApplicationContext) context;
        beans.registerBean("testFabric", TestFabric.class, ThrowingSupplier.of(TestFabric::start));
        beans.registerBean(
                "testFabricPeer",
                FabricPeer.class,
                ThrowingSupplier.of(() -> addPeer(context)),
                definition -> definition.setDependsOn("testFabric"));
    }

    private FabricPeer addPeer(BeanFactory beans) throws IOException {
        TestFabric fabric = beans.getBean(TestFabric.class);
        for (String service : beans.getBean(FabricPeerProperties.class).services()) {
            Assert.notEmpty(settings.tags(), "@AutoConfigureTestFabric needs a tag for service " + service);
            fabric.addService(service, settings.tags()[0]);
        }
        return fabric.addPeer(settings.name(), settings.tags());
    }

    static final class Factory implements ContextCustomizerFactory {
        @Override
        public @Nullable ContextCustomizer createContextCustomizer(
                Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
            var settings = TestContextAnnotationUtils.findMergedAnnotation(testClass, AutoConfigureTestFabric.class);
            return settings == null ? null : new TestFabricContextCustomizer(settings);
        }
    }
}
