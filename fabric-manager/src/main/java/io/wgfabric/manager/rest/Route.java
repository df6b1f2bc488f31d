package io.wgfabric.manager.rest;

import io.wgfabric.core.wire.Page;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One row of the table of {@link Routes}. It is both what the server serves and what {@link OpenApi} documents.
 *
 * @param handler runs only for callers that are among the admitted
 * @param summary one line for people
 */
record Route(
        String method,
        String path,
        Set<Who> admitted,
        Consumer<Exchange> handler,
        String summary,
        Input input,
        Output output) {
    static final String GET = "GET";
    static final String POST = "POST";
    static final String PUT = "PUT";
    static final String DELETE = "DELETE";

    static final String JSON = "application/json";

    /**
     * @param body the record that the request is read as
     * @param keyed whether it is a change that an {@code Idempotency-Key} makes repeatable
     */
    record Input(@Nullable Class<?> body, List<Query> queries, boolean keyed) {}

    /** A parameter after the question mark; all of them may be left out. */
    record Query(String name, Class<?> type, String description) {}

    /**
     * @param status the status of the answer if the request succeeds
     * @param mediaType the media type of the answer; null if it has no body
     * @param answer the record that a JSON answer is written from
     * @param row the record of the items if the answer is a {@link Page}
     * @param refuses the statuses of problems beyond those that follow from the rest
     */
    record Output(
            int status,
            @Nullable String mediaType,
            @Nullable Class<?> answer,
            @Nullable Class<?> row,
            Set<Integer> refuses) {}

    /** Makes a route without a summary; a test fails if it stays without one. */
    static Route of(String method, String path, Set<Who> admitted, Consumer<Exchange> handler) {
        return new Route(
                method,
                path,
                admitted,
                handler,
                "",
                new Input(null, List.of(), !method.equals(GET)),
                new Output(204, null, null, null, Set.of()));
    }

    String name() {
        return method + " " + path;
    }

    Route does(String newSummary) {
        return new Route(method, path, admitted, handler, newSummary, input, output);
    }

    Route takes(Class<?> body) {
        return with(new Input(body, input.queries, input.keyed));
    }

    Route query(String name, Class<?> type, String description) {
        Stream<Query> all = Stream.concat(input.queries.stream(), Stream.of(new Query(name, type, description)));
        return with(new Input(input.body, all.toList(), input.keyed));
    }

    /** Marks a change that needs no header to be repeatable: its body names it, or repeating it is harmless. */
    Route unkeyed() {
        return with(new Input(input.body, input.queries, false));
    }

    Route gives(Class<?> answer) {
        return gives(200, answer);
    }

    Route gives(int status, Class<?> answer) {
        return with(new Output(status, JSON, answer, null, output.refuses));
    }

    /** Sets the answer to a list in parts. */
    Route lists(Class<?> row) {
        return lists(row, 1_000);
    }

    /** @param most the most items in a part */
    Route lists(Class<?> row, int most) {
        return with(new Output(200, JSON, null, row, output.refuses))
                .query("limit", int.class, "At most so many items, 1 to " + most + ".")
                .query("after", String.class, "Begin after the item that the part before named as 'next'.");
    }

    /** Sets the answer to something that is not JSON. */
    Route givesOther(String mediaType) {
        return with(new Output(200, mediaType, null, null, output.refuses));
    }

    /** Adds problems beyond those that follow from what the route takes and whom it admits. */
    Route refuses(Integer... statuses) {
        return with(new Output(output.status, output.mediaType, output.answer, output.row, Set.of(statuses)));
    }

    private Route with(Input newInput) {
        return new Route(method, path, admitted, handler, summary, newInput, output);
    }

    private Route with(Output newOutput) {
        return new Route(method, path, admitted, handler, summary, input, newOutput);
    }
}
