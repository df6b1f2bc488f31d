package io.wgfabric.manager.internal.rest.openapi;

import static java.util.stream.Collectors.joining;

import com.sun.source.doctree.DocTree;
import com.sun.source.doctree.LinkTree;
import com.sun.source.doctree.LiteralTree;
import com.sun.source.doctree.TextTree;
import com.sun.source.doctree.ValueTree;
import io.wgfabric.api.internal.ClusterLimits;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Converts Javadoc to Markdown for readers of the JSON API. It keeps only the first paragraph, so later ones can address
 * Java callers. A link to a constant becomes its value, and "null" becomes "absent", because JSON omits null fields.
 */
final class JavadocMarkdown {
    private JavadocMarkdown() {}

    static String render(List<? extends DocTree> comment, Class<?> owner) {
        return comment.stream()
                .takeWhile(part -> !part.toString().equals("<p>"))
                .map(part -> renderPart(part, owner))
                .collect(joining())
                .replace(" Immutable.", "")
                .replaceAll(" +\n", "\n")
                .strip();
    }

    private static String renderPart(DocTree part, Class<?> owner) {
        if (part instanceof TextTree text) {
            return text.getBody().replaceAll("\\s+", " ").replaceAll("\\bnull\\b", "absent");
        }
        if (part instanceof LiteralTree code) {
            return "`" + code.getBody().getBody().strip().replaceAll("\\s+", " ") + "`";
        }
        if (part instanceof LinkTree link) {
            return renderReference(link.getReference().getSignature(), owner);
        }
        if (part instanceof ValueTree value) {
            return renderReference(value.getReference().getSignature(), owner);
        }
        return switch (part.toString()) {
            case "<ul>", "</ul>" -> "\n";
            case "<li>" -> "\n- ";
            default -> throw new IllegalStateException("cannot convert " + part + " in the Javadoc of " + owner);
        };
    }

    private static String constant(Class<?> type, String name) {
        try {
            Object value = type.getField(name).get(null);
            return value instanceof Duration duration ? inWords(duration) : value.toString();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(name + " is not a public constant of " + type + " or ClusterLimits", e);
        }
    }

    private static String inWords(Duration duration) {
        ChronoUnit unit = Stream.of(ChronoUnit.DAYS, ChronoUnit.HOURS, ChronoUnit.MINUTES, ChronoUnit.SECONDS)
                .filter(candidate -> duration.truncatedTo(candidate).equals(duration))
                .findFirst()
                .orElseThrow();
        long count = duration.dividedBy(unit.getDuration());
        String plural = count + " " + unit.name().toLowerCase(Locale.ROOT);
        return count == 1 ? plural.replaceFirst("s$", "") : plural;
    }

    private static String renderReference(String target, Class<?> owner) {
        String name = target.replaceFirst(".*[.#]", "");
        return name.matches("[A-Z0-9_]+")
                ? constant(target.contains("ClusterLimits#") ? ClusterLimits.class : owner, name)
                : "`" + name + "`";
    }
}
