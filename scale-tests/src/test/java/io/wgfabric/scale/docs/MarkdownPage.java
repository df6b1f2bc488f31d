package io.wgfabric.scale.docs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.HtmlInline;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;

/** A Markdown file, parsed as GitHub parses it. */
final class MarkdownPage {
    private static final Parser PARSER = Parser.builder()
            .extensions(List.of(TablesExtension.create()))
            .includeSourceSpans(IncludeSourceSpans.BLOCKS_AND_INLINES)
            .build();
    private static final Pattern HTML_LINK = Pattern.compile("\\b(?:href|src|srcset)=\"([^\"]*)\"");
    private static final Pattern HTML_ANCHOR = Pattern.compile("\\b(?:id|name)=\"([^\"]*)\"");

    private final String text;
    private final List<Node> nodes;

    /** The target of a link or image as written, and its one-based line. */
    record Reference(String target, int line) {}

    MarkdownPage(Path file) {
        text = RepositoryFiles.read(file);
        nodes = descendants(PARSER.parse(text)).toList();
    }

    private static Stream<Node> descendants(Node parent) {
        return Stream.iterate(parent.getFirstChild(), child -> child != null, Node::getNext)
                .flatMap(child -> Stream.concat(Stream.of(child), descendants(child)));
    }

    /** Returns all nodes in document order. */
    List<Node> nodes() {
        return nodes;
    }

    static int line(Node node) {
        return node.getSourceSpans().isEmpty()
                ? line(node.getParent())
                : node.getSourceSpans().get(0).getLineIndex() + 1;
    }

    boolean isGenerated() {
        return text.startsWith("<!-- Generated ");
    }

    List<Reference> references() {
        List<Reference> references = new ArrayList<>();
        for (Node node : nodes) {
            Stream<String> targets = node instanceof Link link
                    ? Stream.of(link.getDestination())
                    : node instanceof Image image ? Stream.of(image.getDestination()) : attributes(HTML_LINK, node);
            targets.forEach(target -> references.add(new Reference(target, line(node))));
        }
        return references;
    }

    /** Returns the anchors of HTML elements and headings. GitHub appends -1, -2 and so on to a repeated heading. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        for (Node node : nodes) {
            if (node instanceof Heading) {
                String slug = slug(node);
                String anchor = slug;
                for (int repeat = 1; !anchors.add(anchor); repeat++) {
                    anchor = slug + "-" + repeat;
                }
            }
        }
        nodes.forEach(node -> attributes(HTML_ANCHOR, node).forEach(anchors::add));
        return anchors;
    }

    private static String slug(Node heading) {
        StringBuilder title = new StringBuilder();
        descendants(heading).forEach(node -> {
            if (node instanceof Text plain) {
                title.append(plain.getLiteral());
            } else if (node instanceof Code code) {
                title.append(code.getLiteral());
            }
        });
        return title.toString()
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{M}\\p{Nd}_ -]", "")
                .replace(' ', '-');
    }

    /** Returns the source of an HTML block or inline tag, and an empty string for any other node. */
    static String html(Node node) {
        return node instanceof HtmlBlock block
                ? block.getLiteral()
                : node instanceof HtmlInline inline ? inline.getLiteral() : "";
    }

    private static Stream<String> attributes(Pattern attribute, Node node) {
        return attribute.matcher(html(node)).results().map(match -> match.group(1));
    }
}
