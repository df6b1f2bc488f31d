package compatibility;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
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
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Finds what would throw a {@code LinkageError} on this JVM's class path, also in code that no test runs. It follows
 * the references from WireGuard Fabric's classes into the libraries, because a BOM can also separate one library from
 * the version of another that it needs. ASM is on every class path with a manager.
 */
public final class LinkageCheck {
    private static final String OURS = "io/wgfabric/";

    /** Only the application brings these. They may be absent, and their own references are not our concern. */
    private static final Pattern PROVIDED =
            Pattern.compile("(javax?|jdk|(com/)?sun|jakarta|reactor|io/javalin|org/eclipse/jetty/ee10|"
                    + "org/(springframework|apache|jetbrains)|com/fasterxml/jackson/(core|databind))/.*");

    // The tags of the constant pool (JVMS section 4.4).
    private static final int CLASS = 7;
    private static final Set<Integer> MEMBERS = Set.of(9, 10, 11);

    /** @param members the access flags of each field and method, by name and descriptor */
    private record ClassFile(ClassReader reader, Map<String, Integer> members) {}

    private final Map<String, Optional<ClassFile>> classes = new HashMap<>();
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
        ClassReader reader = load(name).orElseThrow().reader();
        char[] buffer = new char[reader.getMaxStringLength()];
        for (int item = 1; item < reader.getItemCount(); item++) {
            int offset = reader.getItem(item);
            int tag = offset == 0 ? 0 : reader.readByte(offset - 1);
            if (tag == CLASS) {
                checkClass(name, reader.readUTF8(offset, buffer));
            } else if (MEMBERS.contains(tag)) {
                int member = reader.getItem(reader.readUnsignedShort(offset + 2));
                checkMember(
                        name,
                        reader.readClass(offset, buffer),
                        reader.readUTF8(member, buffer) + " " + reader.readUTF8(member + 2, buffer));
            }
        }
        if (name.startsWith(OURS) && !isAbstract(reader.getAccess())) {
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
        List<Optional<ClassFile>> types = member.startsWith("<init>")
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
                .forEach(
                        member -> isMissing.merge(member.getKey(), isAbstract(member.getValue()), Boolean::logicalAnd));
        isMissing.keySet().stream()
                .filter(isMissing::get)
                .forEach(method -> problems.add(name + " does not implement " + method));
    }

    private static boolean isAbstract(int access) {
        return (access & Opcodes.ACC_ABSTRACT) != 0;
    }

    /** Returns a class and all its supertypes. A missing one is empty. */
    private Stream<Optional<ClassFile>> hierarchy(String name) {
        Stream<String> parents = load(name).stream()
                .map(ClassFile::reader)
                .flatMap(
                        type -> Stream.concat(Stream.ofNullable(type.getSuperName()), Stream.of(type.getInterfaces())));
        return Stream.concat(Stream.of(load(name)), parents.flatMap(this::hierarchy));
    }

    private Optional<ClassFile> load(String name) {
        return classes.computeIfAbsent(name, LinkageCheck::read);
    }

    private static Optional<ClassFile> read(String name) {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
            if (in == null) {
                return Optional.empty();
            }
            var file = new ClassFile(new ClassReader(in), new HashMap<>());
            var collector = new ClassVisitor(Opcodes.ASM9) {
                @Override
                public FieldVisitor visitField(int access, String field, String type, String generic, Object value) {
                    file.members().put(field + " " + type, access);
                    return null;
                }

                @Override
                public MethodVisitor visitMethod(int access, String method, String type, String generic, String[] x) {
                    file.members().put(method + " " + type, access);
                    return null;
                }
            };
            file.reader().accept(collector, ClassReader.SKIP_CODE);
            return Optional.of(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
