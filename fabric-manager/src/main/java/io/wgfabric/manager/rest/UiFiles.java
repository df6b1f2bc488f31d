package io.wgfabric.manager.rest;

import static io.wgfabric.manager.rest.Route.GET;

import io.wgfabric.api.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;

/**
 * Serves the files of the web page from this jar. Each has a route of its own, so that no part of a request is ever
 * taken for the name of a file.
 */
final class UiFiles {
    static final String PATH = "/ui/";

    /**
     * The content security policy of the page. It allows only these files and this manager's own answers, and no script
     * or style within a page.
     */
    static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    /** The names of all files, which are in the folder {@code ui} of the resources. */
    static final List<String> NAMES = List.of(
            "index.html",
            "style.css",
            "icon.svg",
            "app.js",
            "api.js",
            "dom.js",
            "dialog.js",
            "signin.js",
            "overview.js",
            "nodes.js",
            "devices.js",
            "mesh.js",
            "pairs.js",
            "ring.js",
            "matrix.js",
            "tokens.js",
            "addresses.js",
            "access.js",
            "trouble.js",
            "routes.js",
            "names.js",
            "operators.js",
            "settings.js",
            "audit.js",
            "metrics.js");

    private UiFiles() {}

    static List<Route> routes() {
        return NAMES.stream().map(UiFiles::route).toList();
    }

    private static Route route(String name) {
        byte[] content = read(name);
        String tag = "\"" + Bytes.sha256(content).hex() + "\"";
        String type = type(name);
        String path = name.equals("index.html") ? PATH : PATH + name;
        return Route.of(GET, path, EnumSet.of(Who.ANYONE), exchange -> serve(exchange, type, tag, content))
                .does("A file of the web page.")
                .givesOther(type.replaceFirst(";.*", ""));
    }

    private static void serve(Exchange exchange, String type, String tag, byte[] content) {
        exchange.header("Content-Security-Policy", POLICY);
        exchange.header("Referrer-Policy", "no-referrer");
        exchange.header("Cross-Origin-Opener-Policy", "same-origin");
        exchange.header("Cross-Origin-Resource-Policy", "same-origin");
        // After an upgrade of this manager the parts of the page must not be of different versions.
        exchange.header("Cache-Control", "no-cache");
        exchange.header("ETag", tag);
        if (tag.equals(exchange.header("If-None-Match"))) {
            exchange.status(304);
        } else {
            Answers.whole(exchange, type, content);
        }
    }

    private static String type(String name) {
        return switch (name.substring(name.lastIndexOf('.') + 1)) {
            case "html" -> "text/html; charset=utf-8";
            case "css" -> "text/css; charset=utf-8";
            case "svg" -> "image/svg+xml";
            default -> "text/javascript; charset=utf-8";
        };
    }

    private static byte[] read(String name) {
        try (InputStream in =
                Objects.requireNonNull(UiFiles.class.getResourceAsStream("/io/wgfabric/manager/ui/" + name), name)) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
