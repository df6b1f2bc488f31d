package io.wgfabric.client.json;

import static io.wgfabric.client.json.JacksonValueConverter.fromUntyped;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.Version;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.ser.Serializers;

/**
 * A Jackson 3 module that reads and writes this library's types in the REST API's JSON format. {@code
 * findAndAddModules()} and Spring Boot discover it as a service.
 */
public final class Jackson3Module extends JacksonModule {
    public Jackson3Module() {}

    @Override
    public String getModuleName() {
        return JacksonValueConverter.MODULE_NAME;
    }

    @Override
    public Version version() {
        return Version.unknownVersion();
    }

    @Override
    public void setupModule(SetupContext setup) {
        setup.addSerializers(new FabricSerializers());
        setup.addDeserializers(new FabricDeserializers());
        setup.addKeyDeserializers((type, config, bean) -> !JacksonValueConverter.isFabricType(type.getRawClass())
                ? null
                : new KeyDeserializer() {
                    @Override
                    public Object deserializeKey(String key, DeserializationContext context) {
                        return read(key, type.getRawClass(), context.getParser());
                    }
                });
    }

    private static Object read(@Nullable Object untyped, Class<?> type, JsonParser in) {
        return fromUntyped(untyped, type, message -> MismatchedInputException.from(in, type, message));
    }

    private static final class FabricSerializers extends Serializers.Base {
        @Override
        public @Nullable ValueSerializer<?> findSerializer(
                SerializationConfig config, JavaType type, BeanDescription.Supplier bean, JsonFormat.Value format) {
            return !JacksonValueConverter.isFabricType(type.getRawClass())
                    ? null
                    : new ValueSerializer<Object>() {
                        @Override
                        public void serialize(Object value, JsonGenerator out, SerializationContext context) {
                            context.writeValue(out, JacksonValueConverter.toUntyped(value));
                        }
                    };
        }

        @Override
        public @Nullable ValueSerializer<?> findEnumSerializer(
                SerializationConfig config, JavaType type, BeanDescription.Supplier bean, JsonFormat.Value format) {
            return findSerializer(config, type, bean, format);
        }
    }

    private static final class FabricDeserializers extends Deserializers.Base {
        @Override
        public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
            return JacksonValueConverter.isFabricType(type);
        }

        @Override
        public @Nullable ValueDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return !JacksonValueConverter.isFabricType(type.getRawClass())
                    ? null
                    : new ValueDeserializer<Object>() {
                        @Override
                        public Object deserialize(JsonParser in, DeserializationContext context) {
                            return read(context.readValue(in, Object.class), type.getRawClass(), in);
                        }
                    };
        }

        @Override
        public @Nullable ValueDeserializer<?> findEnumDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return findBeanDeserializer(type, config, bean);
        }
    }
}
