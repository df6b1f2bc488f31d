package io.wgfabric.client.json;

import static io.wgfabric.client.json.JacksonValueConverter.fromUntyped;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.Version;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A Jackson 2 module that reads and writes this library's types in the REST API's JSON format. {@code
 * findAndRegisterModules()} discovers it as a service. The application must provide the Jackson 2 dependency.
 */
@SuppressWarnings("exports") // Jackson 2 is optional, so a caller requires it itself.
public final class Jackson2Module extends com.fasterxml.jackson.databind.Module {
    public Jackson2Module() {}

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
                    public Object deserializeKey(String key, DeserializationContext context) throws IOException {
                        return read(key, type.getRawClass(), context.getParser());
                    }
                });
    }

    private static Object read(@Nullable Object untyped, Class<?> type, JsonParser in) throws IOException {
        return fromUntyped(untyped, type, message -> MismatchedInputException.from(in, type, message));
    }

    private static final class FabricSerializers extends Serializers.Base {
        @Override
        public @Nullable JsonSerializer<?> findSerializer(
                SerializationConfig config, JavaType type, BeanDescription bean) {
            return !JacksonValueConverter.isFabricType(type.getRawClass())
                    ? null
                    : new JsonSerializer<Object>() {
                        @Override
                        public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
                                throws IOException {
                            provider.defaultSerializeValue(JacksonValueConverter.toUntyped(value), out);
                        }
                    };
        }
    }

    private static final class FabricDeserializers extends Deserializers.Base {
        @Override
        public @Nullable JsonDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription bean) {
            return deserializerFor(type.getRawClass());
        }

        @Override
        public @Nullable JsonDeserializer<?> findEnumDeserializer(
                Class<?> type, DeserializationConfig config, BeanDescription bean) {
            return deserializerFor(type);
        }

        private static @Nullable JsonDeserializer<?> deserializerFor(Class<?> type) {
            return !JacksonValueConverter.isFabricType(type)
                    ? null
                    : new JsonDeserializer<Object>() {
                        @Override
                        public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
                            return read(context.readValue(in, Object.class), type, in);
                        }
                    };
        }
    }
}
