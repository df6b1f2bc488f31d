package io.wgfabric.cli.nativeimage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.PolicySelector;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds valid instances of records by trying combinations of typical values. */
final class SampleValues {
    private static final int MAX_ATTEMPTS = 20_000;

    private static final List<Object> STRINGS = List.of(
            "web",
            "n-0123456789abc",
            "c-0123456789abc",
            "t-0123456789abc",
            "o-0123456789abc",
            "https://example.net",
            "example.net",
            "example.net:7443",
            "openid",
            "sub",
            "repo:acme/web",
            "");

    private static final PublicKey KEY = PublicKey.parse("B".repeat(42) + "A=");
    private static final PublicKey OTHER_KEY = PublicKey.parse("C".repeat(42) + "A=");
    private static final List<Object> INTEGERS = List.of(1, 0, 1280, 51820);
    private static final List<Object> LONGS = List.of(1L, 0L, 1L << 40);

    private static final Map<Class<?>, List<Object>> LEAVES = Map.ofEntries(
            Map.entry(String.class, STRINGS),
            Map.entry(Object.class, List.of("web")),
            Map.entry(int.class, INTEGERS),
            Map.entry(Integer.class, INTEGERS),
            Map.entry(long.class, LONGS),
            Map.entry(Long.class, LONGS),
            Map.entry(double.class, List.of(0.12345678)),
            Map.entry(Double.class, List.of(0.12345678)),
            Map.entry(BigInteger.class, List.of(BigInteger.TWO.pow(64))),
            Map.entry(Revision.class, List.of(new Revision(2), new Revision(1))),
            Map.entry(boolean.class, List.of(true, false)),
            Map.entry(Boolean.class, List.of(true, false)),
            Map.entry(byte[].class, List.of((Object) new byte[32])),
            Map.entry(Instant.class, List.of(Instant.parse("2030-01-02T03:04:05Z"), Instant.EPOCH)),
            Map.entry(Duration.class, List.of(Duration.ofHours(1), Duration.ofSeconds(10), Duration.ofDays(30))),
            Map.entry(Path.class, List.of((Object) Path.of("/etc/fabric"))),
            Map.entry(URI.class, List.of(URI.create("https://example.net"))),
            Map.entry(
                    Bytes.class,
                    List.of(
                            Bytes.of(new byte[32]),
                            Bytes.of(new byte[64]),
                            Bytes.of(new byte[65]),
                            Bytes.of(new byte[16]))),
            Map.entry(Message.class, List.of(new Message("text", List.of("web")))),
            Map.entry(Address.class, List.of(Address.parse("100.64.0.1"), Address.parse("fd00::1"))),
            Map.entry(Prefix.class, List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd00::/64"))),
            Map.entry(Endpoint.class, List.of(Endpoint.parse("192.0.2.1:51820"))),
            Map.entry(PortRange.class, List.of(PortRange.parse("tcp/80"))),
            Map.entry(PolicySelector.class, List.of(PolicySelector.parse("tag:web"))),
            Map.entry(PublicKey.class, List.of(KEY)),
            Map.entry(NodePublicKeys.class, List.of(new NodePublicKeys(KEY, OTHER_KEY, 1, 1))));

    private final Map<Class<?>, List<Object>> records = new HashMap<>();

    /** Returns values of a type. There are none if it holds something other than data, or accepts no combination. */
    List<Object> of(Type type) {
        if (type instanceof WildcardType wildcard) {
            return of(wildcard.getUpperBounds()[0]);
        }
        if (type instanceof ParameterizedType generic) {
            return ofGeneric((Class<?>) generic.getRawType(), generic.getActualTypeArguments());
        }
        if (!(type instanceof Class<?> plain)) {
            // A type variable.
            return of(Object.class);
        }
        if (LEAVES.containsKey(plain)) {
            return LEAVES.get(plain);
        }
        if (plain.isEnum()) {
            return List.of((Object[]) plain.getEnumConstants());
        }
        if (plain.isSealed()) {
            return Stream.of(plain.getPermittedSubclasses())
                    .flatMap(subclass -> of(subclass).stream())
                    .toList();
        }
        if (plain.isRecord() && !records.containsKey(plain)) {
            // Ends the recursion of a record that contains itself.
            records.put(plain, List.of());
            records.put(
                    plain,
                    Stream.of(false, true)
                            .flatMap(isSparse -> construct(plain, isSparse).stream())
                            .toList());
        }
        return records.getOrDefault(plain, List.of());
    }

    private List<Object> ofGeneric(Class<?> type, Type[] arguments) {
        if (type != Optional.class && !Collection.class.isAssignableFrom(type) && !Map.class.isAssignableFrom(type)) {
            return of(type);
        }
        List<Object> values = new ArrayList<>();
        for (Object element : of(arguments[arguments.length - 1])) {
            of(arguments[0]).forEach(key -> values.add(container(type, Map.of(key, element))));
        }
        values.add(container(type, Map.of()));
        return values.stream().filter(type::isInstance).distinct().toList();
    }

    private static Object container(Class<?> type, Map<Object, Object> content) {
        if (type == Optional.class) {
            return content.values().stream().findFirst();
        }
        if (Map.class.isAssignableFrom(type)) {
            return SortedMap.class.isAssignableFrom(type) ? new TreeMap<>(content) : content;
        }
        if (SortedSet.class.isAssignableFrom(type)) {
            return new TreeSet<>(content.values());
        }
        return type == Set.class ? Set.copyOf(content.values()) : List.copyOf(content.values());
    }

    /** @param isSparse whether to omit optional components if possible */
    private Optional<Object> construct(Class<?> type, boolean isSparse) {
        RecordComponent[] components = type.getRecordComponents();
        List<List<@Nullable Object>> choices = new ArrayList<>();
        for (RecordComponent component : components) {
            List<@Nullable Object> values = new ArrayList<>(of(component.getGenericType()));
            if (component.getAnnotatedType().isAnnotationPresent(Nullable.class)) {
                values.add(isSparse ? 0 : values.size(), null);
            }
            if (values.isEmpty()) {
                return Optional.empty();
            }
            choices.add(values);
        }
        Random random = new Random(0);
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            // Later attempts depart further from the first choices.
            double deviation = (double) attempt / MAX_ATTEMPTS;
            Object[] arguments = choices.stream()
                    .map(values -> values.get(random.nextDouble() < deviation ? random.nextInt(values.size()) : 0))
                    .toArray();
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(
                        Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
                constructor.setAccessible(true);
                return Optional.of(constructor.newInstance(arguments));
            } catch (InvocationTargetException e) {
                // The record rejects this combination.
            } catch (ReflectiveOperationException e) {
                throw new LinkageError("cannot call the constructor of " + type, e);
            }
        }
        return Optional.empty();
    }
}
