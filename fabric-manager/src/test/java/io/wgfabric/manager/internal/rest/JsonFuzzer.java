package io.wgfabric.manager.internal.rest;

import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Randomly corrupts JSON documents for fuzz tests. */
final class JsonFuzzer {
    private static final Pattern TOKEN =
            Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|-?[0-9]+|true|false|null|[{}\\[\\],:]");

    /** Replacements for a value, field name or punctuation token. */
    private static final List<String> REPLACEMENTS = List.of(
            "null",
            "true",
            "-1",
            "1.5",
            "1e999999999",
            "9223372036854775808",
            "2147483648",
            "\"\"",
            "\" \"",
            "\"\\u0000\"",
            "\"\\ud800\"",
            "\"\u202e\u0661\"",
            "\"" + "A".repeat(3_000) + "\"",
            "\"../../etc/passwd\"",
            "[]",
            "[null]",
            "{}",
            "{\"a\":1}",
            "[".repeat(100),
            "{\"a\":".repeat(100),
            "}",
            ",",
            "",
            "\"unknown\":1");

    private JsonFuzzer() {}

    /** Applies one to three random mutations to a JSON document. */
    static String mutate(Random random, String valid) {
        String mutated = valid;
        for (int i = random.nextInt(3); i >= 0; i--) {
            mutated = mutateOnce(random, mutated);
        }
        return mutated;
    }

    private static String mutateOnce(Random random, String text) {
        String replacement = REPLACEMENTS.get(random.nextInt(REPLACEMENTS.size()));
        if (text.isEmpty() || random.nextInt(10) == 0) {
            return replacement;
        }
        if (random.nextInt(4) == 0) {
            int index = random.nextInt(text.length());
            return switch (random.nextInt(3)) {
                case 0 -> text.substring(0, index);
                case 1 -> text.substring(0, index) + (char) (33 + random.nextInt(90)) + text.substring(index + 1);
                default -> text.substring(0, index) + text.substring(random.nextInt(index + 1));
            };
        }
        List<MatchResult> tokens = TOKEN.matcher(text).results().toList();
        if (tokens.isEmpty()) {
            return text + replacement;
        }
        MatchResult token = tokens.get(random.nextInt(tokens.size()));
        return text.substring(0, token.start()) + replacement + text.substring(token.end());
    }
}
