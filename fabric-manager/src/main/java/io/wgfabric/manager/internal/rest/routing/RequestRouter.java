package io.wgfabric.manager.internal.rest.routing;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Matches requests to routes. A trailing slash is ignored, and {@code HEAD} uses the {@code GET} route. Immutable. */
public final class RequestRouter {
    public record RouteMatch(ApiRoute route, Map<String, String> parameters) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record PathTemplate(ApiRoute route, String[] segments) {
        boolean matches(String[] requested) {
            boolean matches = requested.length == segments.length;
            for (int i = segments.length - 1; matches && i >= 0; i--) {
                matches = segments[i].startsWith("{") ? !requested[i].isEmpty() : segments[i].equals(requested[i]);
            }
            return matches;
        }
    }

    private final List<PathTemplate> templates;

    public RequestRouter(List<ApiRoute> routes) {
        templates = routes.stream()
                .map(route -> new PathTemplate(route, segments(route.path())))
                .toList();
    }

    private static String[] segments(String path) {
        return (path.endsWith("/") ? path.substring(0, path.length() - 1) : path).split("/", -1);
    }

    public @Nullable RouteMatch find(String method, String path) {
        String effectiveMethod = method.equals("HEAD") ? ApiRoute.GET : method;
        String[] requested = segments(path);
        for (PathTemplate template : templates) {
            if (template.route().method().equals(effectiveMethod) && template.matches(requested)) {
                Map<String, String> parameters = new HashMap<>();
                for (int i = 0; i < requested.length; i++) {
                    String segment = template.segments()[i];
                    if (segment.startsWith("{")) {
                        // A plus sign encodes a space only in query strings.
                        parameters.put(
                                segment.substring(1, segment.length() - 1),
                                RestExchange.decode(requested[i].replace("+", "%2B")));
                    }
                }
                return new RouteMatch(template.route(), parameters);
            }
        }
        return null;
    }

    /** Returns the methods that a path supports (RFC 9110 section 10.2.1). */
    public SortedSet<String> allowedMethods(String path) {
        String[] requested = segments(path);
        SortedSet<String> methods = new TreeSet<>();
        templates.stream()
                .filter(template -> template.matches(requested))
                .forEach(template -> methods.add(template.route().method()));
        if (methods.contains(ApiRoute.GET)) {
            methods.add("HEAD");
        }
        return methods;
    }
}
