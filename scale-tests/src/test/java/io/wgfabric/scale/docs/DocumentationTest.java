package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.StringTokenizer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the links and the code blocks of this repository's documentation. */
final class DocumentationTest {
    private static final int MAX_WORDS = 2_500;
    private static final DocumentationChecker CHECKER = new DocumentationChecker(RepositoryFiles.ROOT);

    private static void assertNone(List<String> problems) {
        assertTrue(problems.isEmpty(), () -> "\n" + String.join("\n", problems));
    }

    @Test
    void linksResolve() {
        assertNone(CHECKER.brokenLinks());
    }

    @Test
    void pagesMentionedInSourcesExist() {
        assertNone(CHECKER.brokenMentions());
    }

    @Test
    void everyPageIsReachableFromTheIndex() {
        assertNone(CHECKER.unreachablePages());
    }

    @Test
    void everyPageIsShortEnoughForOneTask() {
        assertNone(RepositoryFiles.list(RepositoryFiles.ROOT.resolve("docs")).stream()
                .filter(file -> RepositoryFiles.name(file).endsWith(".md"))
                .filter(file -> new StringTokenizer(RepositoryFiles.read(file)).countTokens() > MAX_WORDS)
                .map(file -> file + " has more than " + MAX_WORDS + " words; split it by task")
                .toList());
    }

    @Test
    void codeBlocksHaveATestedForm() {
        assertNone(CHECKER.untestedCodeBlocks());
    }

    /** {@code .ci/netstack} checks what the profile builds. */
    @Test
    void jarsThatUsersBuildHaveTheHelperForAllPlatforms() {
        List<String> builds = RepositoryFiles.list(RepositoryFiles.ROOT).stream()
                .filter(file -> RepositoryFiles.name(file).endsWith(".md"))
                .flatMap(file -> RepositoryFiles.read(file).lines())
                .filter(line -> line.matches("mvn .*(install|-Porders).*"))
                .toList();

        assertFalse(builds.isEmpty(), "the installation is not documented");
        assertNone(
                builds.stream().filter(line -> !line.contains("all-platforms")).toList());
    }

    @Test
    void everyStatementAboutARoleNamesAnExistingTest() {
        String page = RepositoryFiles.read(RepositoryFiles.ROOT.resolve("docs/concepts/threat-model.md"))
                + RepositoryFiles.read(RepositoryFiles.ROOT.resolve("docs/concepts/security.md"));
        List<String> rows = page.lines()
                .dropWhile(line -> !line.startsWith("| Role |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .toList();
        List<Path> files = RepositoryFiles.list(RepositoryFiles.ROOT);
        Pattern reference = Pattern.compile("`(\\w+Test)\\.(\\w+)`");

        assertFalse(rows.isEmpty(), "the table of roles is missing");
        assertNone(rows.stream().filter(reference.asPredicate().negate()).toList());
        assertNone(reference
                .matcher(page)
                .results()
                .filter(test -> files.stream()
                        .filter(file -> file.endsWith(test.group(1) + ".java"))
                        .map(RepositoryFiles::read)
                        .noneMatch(Pattern.compile("@\\w*Test\\b[^;]*void " + test.group(2) + "\\(")
                                .asPredicate()))
                .map(test -> "no such test: " + test.group())
                .toList());
    }
}
