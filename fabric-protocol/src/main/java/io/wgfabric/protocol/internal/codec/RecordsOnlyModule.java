package io.wgfabric.protocol.internal.codec;

import java.util.List;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/**
 * Refuses to bind the fields of a class that is not a record. The native executable has reflection metadata only for
 * records, and would write such a class as an empty object. This makes the mistake fail in a test on the JVM.
 */
final class RecordsOnlyModule {
    private RecordsOnlyModule() {}

    static JacksonModule create() {
        return new SimpleModule("fabric-records-only")
                .setSerializerModifier(new SerializerCheck())
                .setDeserializerModifier(new DeserializerCheck());
    }

    private static <T> List<T> requireRecord(Class<?> type, List<T> properties) {
        if (!type.isRecord() && !properties.isEmpty()) {
            throw new IllegalArgumentException(type.getName() + " must be a record to be bound to JSON");
        }
        return properties;
    }

    private static final class SerializerCheck extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            return requireRecord(bean.getBeanClass(), properties);
        }
    }

    private static final class DeserializerCheck extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyDefinition> updateProperties(
                DeserializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyDefinition> properties) {
            return requireRecord(bean.getBeanClass(), properties);
        }
    }
}
