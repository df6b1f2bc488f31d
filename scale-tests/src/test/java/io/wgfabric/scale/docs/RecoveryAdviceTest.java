package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the list of messages that advise a recovery, a restore or a deletion complete, and free of obsolete ones. */
final class RecoveryAdviceTest {
    private static final Pattern ADVICE =
            Pattern.compile("lost, recover|run: fabric server recover|'fabric server (recover|erase)|[Rr]ecover (on|the"
                    + " one)|(?<!cannot |[Tt]o )restore (a|the|it from a) backup"
                    + "|delete (the|that|its)( node's)?( data)? directory|directory "
                    + "aside|with an empty data directory|erase (it|the manager)"
                    + "|join (it )?again|rejoin (the|with)|and replace it|replace (this|only a|the diverged) manager");

    private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\\n]++|\\\\.)*+)\"");

    private static final List<String> LISTED = RepositoryFiles.read(
                    RepositoryFiles.ROOT.resolve("docs/reference/recovery-advice.md"))
            .lines()
            .filter(line -> line.startsWith("| `"))
            .flatMap(row -> Pattern.compile("`([^`]+)`")
                    .matcher(row.split("\\|", -1)[1])
                    .results())
            .map(match -> match.group(1))
            .toList();

    private static final List<String> MESSAGES = RepositoryFiles.list(RepositoryFiles.ROOT).stream()
            .filter(file -> file.toString().contains("/src/main/java/"))
            .map(file -> RepositoryFiles.read(file)
                    .replaceAll("(?m)^\\s*(/?\\*|//).*", "")
                    .replaceAll("\"\\s*\\+\\s*\"", ""))
            .flatMap(source -> LITERAL.matcher(source).results())
            .map(match -> match.group(1))
            .toList();

    @Test
    void everyAdviceIsListed() {
        List<String> unlisted = MESSAGES.stream()
                .filter(message ->
                        ADVICE.matcher(message).find() && LISTED.stream().noneMatch(message::contains))
                .toList();
        assertEquals(List.of(), unlisted, "add these messages and their evidence to recovery-advice.md");
    }

    @Test
    void everyListedAdviceExists() {
        List<String> obsolete = LISTED.stream()
                .filter(advice -> MESSAGES.stream().noneMatch(message -> message.contains(advice)))
                .toList();
        assertEquals(List.of(), obsolete);
    }
}
