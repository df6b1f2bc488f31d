package io.wgfabric.manager.rest;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the route of a path. A slash at the end means nothing, and {@code HEAD} takes the route of {@code GET}. Immutable. */
final class Router {
    /** @param parameters the parts of the path that the route has in braces, by their names */
    record Match(Route route, Map<String, String> parameters) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Template(Route route, String[] parts) {
        boolean fits(String[] asked) {
            boolean fits = asked.length == parts.length;
            for (int i = parts.length - 1; fits && i >= 0; i--) {
                fits = parts[i].startsWith("{") ? !asked[i].isEmpty() : parts[i].equals(asked[i]);
            }
            return fits;
        }
    }

    private final List<Template> templates;

    Router(List<Route> routes) {
        templates = routes.stream()
                .map(route -> new Template(route, parts(route.path())))
                .toList();
    }

    private static String[] parts(String path) {
        return (path.endsWith("/") ? path.substring(0, path.length() - 1) : path).split("/", -1);
    }

    @Nullable Match find(String method, String path) {
        String wanted = method.equals("HEAD") ? Route.GET : method;
        String[] asked = parts(path);
        for (Template template : templates) {
            if (template.route().method().equals(wanted) && template.fits(asked)) {
                Map<String, String> parameters = new HashMap<>();
                for (int i = 0; i < asked.length; i++) {
                    String part = template.parts()[i];
                    if (part.startsWith("{")) {
                        // A plus stands for a space in queries alone.
                        parameters.put(
                                part.substring(1, part.length() - 1), Exchange.decode(asked[i].replace("+", "%2B")));
                    }
                }
                return new Match(template.route(), parameters);
            }
        }
        return null;
    }

    /** Returns the methods that a path takes (RFC 9110 section 10.2.1). */
    SortedSet<String> methodsOf(String path) {
        String[] asked = parts(path);
        SortedSet<String> methods = new TreeSet<>();
        templates.stream()
                .filter(template -> template.fits(asked))
                .forEach(template -> methods.add(template.route().method()));
        if (methods.contains(Route.GET)) {
            methods.add("HEAD");
        }
        return methods;
    }
}
