package io.wgfabric.cli.nativeimage.metadata;

import io.wgfabric.api.common.TextEnum;
import io.wgfabric.cli.RootCommand;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.codegen.aot.graalvm.ReflectionConfigGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Writes the metadata for everything that Jackson, picocli and Netty reach by reflection. Native Image compiles only the
 * members that the code or the metadata names.
 */
public final class MetadataGenerator {
    private MetadataGenerator() {}

    /** Writes the files into the directory that is the only argument. */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        write(directory.resolve("json/reachability-metadata.json"), jsonTypes().toPrettyString());
        write(directory.resolve("netty/reflect-config.json"), nettyFields().toPrettyString());
        write(
                directory.resolve("commands/reflect-config.json"),
                ReflectionConfigGenerator.generateReflectionConfig(
                        RootCommand.commandLine().getCommandSpec()));
        write(
                directory.resolve("commands/reachability-metadata.json"),
                otherCommandTypes().toPrettyString());
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private static JsonNode jsonTypes() {
        ObjectNode metadata = Json.mapper().createObjectNode();
        ArrayNode entries = metadata.putArray("reflection");
        for (Class<?> type : JsonTypes.values()) {
            ObjectNode entry = entries.addObject().put("type", type.getName()).put("allDeclaredFields", true);
            if (type.isRecord()) {
                entry.put("allDeclaredConstructors", true);
                Stream.of(type.getRecordComponents()).forEach(component -> addGetter(entry, component.getName()));
            }
            addTextMethod(entry, type);
        }
        for (Class<?> type : JsonTypes.helpers()) {
            ObjectNode entry = entries.addObject().put("type", type.getName());
            addTextMethod(entry.put("allDeclaredConstructors", true), type);
        }
        return metadata;
    }

    /** Adds {@link TextEnum#text}, which a mix-in selects as the JSON value. */
    private static void addTextMethod(ObjectNode entry, Class<?> type) {
        if (TextEnum.class.isAssignableFrom(type)
                && Stream.of(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("text") && method.getParameterCount() == 0)) {
            addGetter(entry, "text");
        }
    }

    private static void addGetter(ObjectNode entry, String name) {
        entry.withArrayProperty("methods").addObject().put("name", name).putArray("parameterTypes");
    }

    /**
     * Lists what picocli's generator omits: the preprocessors and completion candidates of options, and the server
     * commands. The help needs only the annotations of those commands, so their code stays out of the executable.
     */
    private static JsonNode otherCommandTypes() {
        ObjectNode metadata = Json.mapper().createObjectNode();
        ArrayNode entries = metadata.putArray("reflection");
        ClassPathScanner.classesIn("io.wgfabric.cli").stream()
                .filter(type ->
                        IParameterPreprocessor.class.isAssignableFrom(type) || Iterable.class.isAssignableFrom(type))
                .forEach(type -> entries.addObject().put("type", type.getName()).put("allDeclaredConstructors", true));
        RootCommand.SERVER_COMMANDS.forEach(type -> entries.addObject().put("type", type.getName()));
        return metadata;
    }

    /**
     * Lists the fields for which Netty may create a field updater. Its own metadata omits most, because it expects to be
     * initialized during the build. Only the older format has a condition that leaves out the unused classes.
     */
    private static JsonNode nettyFields() {
        ArrayNode entries = Json.mapper().createArrayNode();
        for (Class<?> type : ClassPathScanner.classesIn("io.netty")) {
            List<Field> fields = Stream.of(type.getDeclaredFields())
                    .filter(field ->
                            Modifier.isVolatile(field.getModifiers()) && !Modifier.isStatic(field.getModifiers()))
                    .toList();
            if (!fields.isEmpty()) {
                ObjectNode entry = entries.addObject().put("name", type.getName());
                entry.putObject("condition").put("typeReachable", type.getName());
                fields.forEach(
                        field -> entry.withArrayProperty("fields").addObject().put("name", field.getName()));
            }
        }
        return entries;
    }
}
