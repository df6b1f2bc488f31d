package io.wgfabric.client.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.api.tokens.TokenApi;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class JavaRemedyWordingTest {
    private static final Pattern CLI = Pattern.compile("\\bfabric [a-z]+|--[a-z]");
    private static final Pattern CALL = Pattern.compile("(?:(\\w+)\\(\\)\\.)?(\\w+)\\(([^)]*)\\)");

    private static String continuation(RemedyAction action) {
        return JavaRemedyWording.INSTANCE.continuation(action, Map.of());
    }

    @Test
    void namesNoCommandOrOption() {
        assertEquals(
                List.of(),
                Stream.of(RemedyAction.values())
                        .map(JavaRemedyWordingTest::continuation)
                        .filter(CLI.asPredicate())
                        .toList());
    }

    @Test
    void namesOnlyMethodsThatExist() {
        List<MatchResult> calls = Stream.of(RemedyAction.values())
                .filter(action -> !action.isLocal())
                .flatMap(action -> CALL.matcher(continuation(action)).results())
                .toList();

        assertFalse(calls.isEmpty());
        assertEquals(
                List.of(),
                calls.stream()
                        .filter(call -> !exists(call))
                        .map(MatchResult::group)
                        .toList());
    }

    /** A call without a part sets an option of a token. */
    private static boolean exists(MatchResult call) {
        Stream<Class<?>> owners = call.group(1) == null
                ? Stream.of(TokenApi.Options.class)
                : Stream.of(Fabric.class.getMethods())
                        .filter(part -> part.getName().equals(call.group(1)))
                        .map(Method::getReturnType);
        return owners.flatMap(owner -> Stream.of(owner.getMethods()))
                .anyMatch(method -> method.getName().equals(call.group(2))
                        && call.group(3).isEmpty() == (method.getParameterCount() == 0));
    }
}
