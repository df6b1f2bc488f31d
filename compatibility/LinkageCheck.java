package compatibility;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds what would throw a {@code LinkageError} on this JVM's class path, also in code that no test runs. It follows
 * the references from WireGuard Fabric's classes into the libraries, because a BOM can also separate one library from
 * the version of another that it needs.
 */
public final class LinkageCheck {
    private static final String OURS = "io/wgfabric/";

    /** Only the application brings these. They may be absent, and their own references are not our concern. */
    private static final Pattern PROVIDED =
            Pattern.compile("(javax?|jdk|(com/)?sun|jakarta|reactor|io/javalin|org/eclipse/jetty/ee10|"
                    + "org/(springframework|apache|jetbrains)|com/fasterxml/jackson/(core|databind))/.*");

    /** @param members the access flags of each field and method, by name and descriptor */
    private record LoadedClass(ClassModel model, Map<String, Integer> members) {}

    private final Map<String, Optional<LoadedClass>> classes = new HashMap<>();
    private final Set<String> packages = new HashSet<>();
    private final Set<String> reached = new HashSet<>();
    private final Deque<String> pending = new ArrayDeque<>();
    private final Set<String> problems = new TreeSet<>();

    public static void main(String[] arguments) throws IOException {
        var check = new LinkageCheck();
        for (String jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
            check.index(jar);
        }
        while (!check.pending.isEmpty()) {
            check.check(check.pending.remove());
        }
        check.problems.forEach(System.out::println);
        System.out.println(check.problems.size() + " linkage errors in " + check.reached.size() + " classes");
        System.exit(check.problems.isEmpty() && !check.reached.isEmpty() ? 0 : 1);
    }

    private void index(String path) throws IOException {
        try (var jar = new JarFile(path, false)) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().endsWith(".class")) {
                    packages.add(packageOf(entry.getName()));
                    if (entry.getName().startsWith(OURS)) {
                        reach(entry.getName().replace(".class", ""));
                    }
                }
            }
        }
    }

    private static String packageOf(String name) {
        return name.substring(0, name.lastIndexOf('/') + 1);
    }

    private void reach(String name) {
        if (!PROVIDED.matcher(name).matches() && reached.add(name)) {
            pending.add(name);
        }
    }

    private void check(String name) {
        ClassModel model = load(name).orElseThrow().model();
        for (PoolEntry entry : model.constantPool()) {
            if (entry instanceof ClassEntry type) {
                checkClass(name, type.asInternalName());
            } else if (entry instanceof MemberRefEntry member) {
                checkMember(name, member.owner().asInternalName(), member.name() + " " + member.type());
            }
        }
        if (name.startsWith(OURS) && !Modifier.isAbstract(model.flags().flagsMask())) {
            checkImplemented(name);
        }
    }

    /** If a whole package is missing, it belongs to an optional dependency of a library. */
    private void checkClass(String source, String target) {
        if (load(target).isPresent()) {
            reach(target);
        } else if (!target.startsWith("[")
                && !PROVIDED.matcher(target).matches()
                && (source.startsWith(OURS) || packages.contains(packageOf(target)))) {
            problems.add(source + " needs " + target);
        }
    }

    /** Skips the JDK, whose method handles accept any descriptor, and whose newer methods libraries test for. */
    private void checkMember(String source, String owner, String member) {
        List<Optional<LoadedClass>> types = member.startsWith("<init>")
                ? List.of(load(owner))
                : hierarchy(owner).toList();
        if (!owner.matches("(javax?|sun)/.*")
                && types.stream()
                        .allMatch(type ->
                                type.isPresent() && !type.get().members().containsKey(member))) {
            problems.add(source + " needs " + owner + "." + member);
        }
    }

    private void checkImplemented(String name) {
        Map<String, Boolean> isMissing = new HashMap<>();
        hierarchy(name)
                .flatMap(Optional::stream)
                .flatMap(type -> type.members().entrySet().stream())
                .forEach(member ->
                        isMissing.merge(member.getKey(), Modifier.isAbstract(member.getValue()), Boolean::logicalAnd));
        isMissing.keySet().stream()
                .filter(isMissing::get)
                .forEach(method -> problems.add(name + " does not implement " + method));
    }

    /** Returns a class and all its supertypes. A missing one is empty. */
    private Stream<Optional<LoadedClass>> hierarchy(String name) {
        Stream<String> parents = load(name).stream()
                .map(LoadedClass::model)
                .flatMap(type -> Stream.concat(type.superclass().stream(), type.interfaces().stream()))
                .map(ClassEntry::asInternalName);
        return Stream.concat(Stream.of(load(name)), parents.flatMap(this::hierarchy));
    }

    private Optional<LoadedClass> load(String name) {
        return classes.computeIfAbsent(name, LinkageCheck::read);
    }

    private static Optional<LoadedClass> read(String name) {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
            if (in == null) {
                return Optional.empty();
            }
            ClassModel model = ClassFile.of().parse(in.readAllBytes());
            Map<String, Integer> members = new HashMap<>();
            for (var field : model.fields()) {
                members.put(field.fieldName() + " " + field.fieldType(), field.flags().flagsMask());
            }
            for (var method : model.methods()) {
                members.put(method.methodName() + " " + method.methodType(), method.flags().flagsMask());
            }
            return Optional.of(new LoadedClass(model, members));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
