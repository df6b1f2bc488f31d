package io.wgfabric.core.codec;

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
 * Lets a mapper of Jackson 2 read and write the fabric's values as the REST interface does. It is a service, so {@code
 * findAndRegisterModules()} finds it. The application brings Jackson 2; this library does not.
 */
public final class Jackson2Module extends com.fasterxml.jackson.databind.Module {
    /** Makes the module, which has no settings. */
    public Jackson2Module() {}

    @Override
    public String getModuleName() {
        return ForeignJson.NAME;
    }

    @Override
    public Version version() {
        return Version.unknownVersion();
    }

    @Override
    public void setupModule(SetupContext setup) {
        setup.addSerializers(new Writers());
        setup.addDeserializers(new Readers());
        setup.addKeyDeserializers((type, config, bean) -> !ForeignJson.isValue(type.getRawClass())
                ? null
                : new KeyDeserializer() {
                    @Override
                    public Object deserializeKey(String key, DeserializationContext context) throws IOException {
                        return read(key, type.getRawClass(), context.getParser());
                    }
                });
    }

    private static Object read(@Nullable Object plain, Class<?> type, JsonParser in) throws IOException {
        return ForeignJson.read(plain, type, why -> MismatchedInputException.from(in, type, why));
    }

    private static final class Writers extends Serializers.Base {
        @Override
        public @Nullable JsonSerializer<?> findSerializer(
                SerializationConfig config, JavaType type, BeanDescription bean) {
            return !ForeignJson.isValue(type.getRawClass())
                    ? null
                    : new JsonSerializer<Object>() {
                        @Override
                        public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
                                throws IOException {
                            provider.defaultSerializeValue(ForeignJson.plain(value), out);
                        }
                    };
        }
    }

    private static final class Readers extends Deserializers.Base {
        @Override
        public @Nullable JsonDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription bean) {
            return readerOf(type.getRawClass());
        }

        @Override
        public @Nullable JsonDeserializer<?> findEnumDeserializer(
                Class<?> type, DeserializationConfig config, BeanDescription bean) {
            return readerOf(type);
        }

        private static @Nullable JsonDeserializer<?> readerOf(Class<?> type) {
            return !ForeignJson.isValue(type)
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
