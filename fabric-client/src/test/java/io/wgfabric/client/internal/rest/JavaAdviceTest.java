package io.wgfabric.client.internal.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.tokens.TokenApi;
import java.lang.reflect.Method;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class JavaAdviceTest {
    /** The commands that run on the host of a node, and so have no Java method. */
    private static final Pattern HOST_COMMAND =
            Pattern.compile("'fabric (peer|server) [^']*'|fabric (peer|server) [^;]*");

    private static final Pattern CLI = Pattern.compile("\\bfabric [a-z]+|--[a-z]");
    private static final Pattern CALL = Pattern.compile("(?:(\\w+)\\(\\)\\.)?(\\w+)\\(([^)]*)\\)");

    private static Stream<String> rewrittenTemplates() {
        return Stream.of(MessageCode.values())
                .map(code -> MessageCode.templateOf(code.code()).orElseThrow().replace("%s", "x"))
                .map(JavaAdvice::rewrite);
    }

    @Test
    void namesOnlyCommandsThatRunOnAHost() {
        assertEquals(
                List.of(),
                rewrittenTemplates()
                        .filter(text -> CLI.matcher(HOST_COMMAND.matcher(text).replaceAll(""))
                                .find())
                        .toList());
    }

    @Test
    void namesOnlyMethodsThatExist() {
        List<MatchResult> calls = rewrittenTemplates()
                .flatMap(text -> CALL.matcher(text).results())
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

    @Test
    void keepsTheMeaningOfOptions() {
        assertEquals(
                "x. To proceed anyway, set force in devices().setGateways(…)",
                JavaAdvice.rewrite("x. To proceed anyway, run 'fabric device gateways hub --port 1 --force'"));
        assertEquals(
                "node not found; see nodes().list()", JavaAdvice.rewrite("node not found; see 'fabric node list'"));
    }
}
