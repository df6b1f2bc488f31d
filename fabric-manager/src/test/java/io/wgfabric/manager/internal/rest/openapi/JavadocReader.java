package io.wgfabric.manager.internal.rest.openapi;

import com.sun.source.doctree.DocCommentTree;
import com.sun.source.doctree.ParamTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.DocTrees;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Reads Javadoc from this repository's sources, as Markdown. The result is empty where there is none. */
final class JavadocReader {
    private static final List<String> MODULES =
            List.of("fabric-api", "fabric-protocol", "fabric-client", "fabric-core", "fabric-manager");

    private final Set<Class<?>> parsed = new HashSet<>();
    private final Map<String, DocCommentTree> commentsByName = new HashMap<>();

    String describe(Class<?> type) {
        return body(type, type.getCanonicalName());
    }

    String describe(Enum<?> constant) {
        Class<?> type = constant.getDeclaringClass();
        return body(type, type.getCanonicalName() + "." + constant.name());
    }

    String describe(RecordComponent component) {
        Class<?> type = component.getDeclaringRecord();
        return comment(type, type.getCanonicalName()).stream()
                .flatMap(comment -> comment.getBlockTags().stream())
                .filter(ParamTree.class::isInstance)
                .map(ParamTree.class::cast)
                .filter(tag -> tag.getName().getName().contentEquals(component.getName()))
                .map(tag -> JavadocMarkdown.render(tag.getDescription(), type))
                .map(text ->
                        Character.toUpperCase(text.charAt(0)) + text.substring(1) + (text.endsWith(".") ? "" : "."))
                .findFirst()
                .orElse("");
    }

    private String body(Class<?> type, String name) {
        return comment(type, name)
                .map(comment -> JavadocMarkdown.render(comment.getFullBody(), type))
                .orElse("");
    }

    private Optional<DocCommentTree> comment(Class<?> type, String name) {
        if (parsed.add(type.getNestHost())) {
            parse(type.getNestHost());
        }
        return Optional.ofNullable(commentsByName.get(name));
    }

    private void parse(Class<?> topLevel) {
        Path source = MODULES.stream()
                .map(module -> Path.of(
                        "..", module, "src/main/java", topLevel.getName().replace('.', '/') + ".java"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no source of " + topLevel + " in " + MODULES));
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask)
                    compiler.getTask(null, files, null, List.of("-proc:none"), null, files.getJavaFileObjects(source));
            for (CompilationUnitTree unit : task.parse()) {
                collect(DocTrees.instance(task), new TreePath(unit), topLevel.getPackageName(), unit.getTypeDecls());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void collect(DocTrees trees, TreePath parent, String parentName, List<? extends Tree> members) {
        for (Tree member : members) {
            TreePath path = new TreePath(parent, member);
            if (member instanceof ClassTree type) {
                String name = parentName + "." + type.getSimpleName();
                commentsByName.put(name, trees.getDocCommentTree(path));
                collect(trees, path, name, type.getMembers());
            } else if (member instanceof VariableTree field) {
                commentsByName.put(parentName + "." + field.getName(), trees.getDocCommentTree(path));
            }
        }
    }
}
