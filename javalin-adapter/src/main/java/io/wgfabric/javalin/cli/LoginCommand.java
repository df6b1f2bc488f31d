package io.wgfabric.javalin.cli;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.agent.ControlClient;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.PinnedTrustManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.wire.ApiResponses;
import io.wgfabric.core.wire.ApiResponses.IdentityProviderInfo;
import io.wgfabric.core.wire.ApiResponses.SignInOptions;
import io.wgfabric.manager.devices.QrImage;
import io.wgfabric.manager.oidc.OpenIdClient;
import io.wgfabric.manager.server.ManagerClients;
import io.wgfabric.manager.server.OperatorFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code fabric operator login} is no {@link Inquiry}, which a manager would run: it writes the user's files, and waits. */
@Command(
        name = "login",
        description = "Sign this terminal in at the cluster's identity provider. With an operator's credential instead:"
                + " print a link that opens the web page, on a phone too.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  fabric operator login --manager HOST --pin PIN    as the web page shows it",
            "  fabric operator login                             again; or the link",
        })
final class LoginCommand implements Callable<Integer> {
    private static final Pattern PIN = Pattern.compile("(c-[0-9a-v]{13})\\.([0-9a-f]{64})");

    @Mixin
    private ClientOptions managers = new ClientOptions();

    @Mixin
    private Printer printer = new Printer();

    @Mixin
    private ManagerOption places = new ManagerOption();

    @Option(
            names = "--pin",
            paramLabel = "PIN",
            description = "The cluster's id and its authority's hash, by which a manager is believed.")
    private @Nullable String pin;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "The name of the new context; the cluster's id if left out.")
    private @Nullable String name;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (pin != null) {
            signInFirst(pin);
            return 0;
        }
        Path file = managers.operatorFile();
        OperatorFile known = file == null ? null : OperatorFile.read(file);
        if (file == null || known == null || known.signIn() == null) {
            printLink();
        } else {
            signIn(known, offer(ManagerClients.anonymous(known)), file);
        }
        return 0;
    }

    private void signInFirst(String text) throws IOException, InterruptedException {
        Matcher parts = PIN.matcher(text);
        if (!parts.matches() || places.texts().isEmpty()) {
            throw new IllegalArgumentException("copy the line with --manager and --pin from the page's sign-in");
        }
        ClusterId cluster = new ClusterId(parts.group(1));
        String context = name == null ? cluster.text() : name;
        Contexts contexts = Contexts.ofUser();
        Path file = contexts.placeOfPerson(context);
        PinnedTrustManager trust =
                new PinnedTrustManager(cluster, Bytes.parseHex(parts.group(2)), InstantSource.system());
        IdentityProviderInfo offer = offer(new ControlClient(TlsContexts.context(trust), places.texts(), null));
        Bytes authority = Certificates.encode(Objects.requireNonNull(trust.pinnedCa()));
        signIn(new OperatorFile(cluster, places.texts(), authority, ""), offer, file);
        contexts.use(context);
    }

    private static IdentityProviderInfo offer(ControlClient client) throws IOException {
        IdentityProviderInfo offer =
                client.call("GET", "/v1/sign-in", null, SignInOptions.class).provider();
        if (offer == null) {
            throw new IOException("this cluster has no identity provider; ask an admin for an operator's file");
        }
        return offer;
    }

    /** The file is written only once a manager has accepted the person. */
    private void signIn(OperatorFile cluster, IdentityProviderInfo offer, Path file)
            throws IOException, InterruptedException {
        OpenIdClient.Tokens tokens = OpenIdClient.discover(offer.issuer(), offer.client())
                .signInDevice(
                        offer.scopes(),
                        (page, code) -> printer.progress(
                                "Open " + page + " in any browser; the code is " + code + ". Waiting."));
        OperatorFile signedIn = new OperatorFile(
                cluster.cluster(),
                cluster.managers(),
                cluster.authority(),
                tokens.idToken(),
                OperatorFile.OidcSession.of(
                        offer.issuer(), offer.client(), tokens.refreshToken(), offer.recheckSeconds()));
        ApiResponses.SessionInfo session =
                ManagerClients.forOperator(signedIn).call("GET", "/v1/session", null, ApiResponses.SessionInfo.class);
        AtomicFiles.write(file, Json.mapper().writeValueAsBytes(signedIn));
        printer.printValue(
                session, () -> "Signed in as " + session.name() + ", with access " + session.access() + ".\n");
    }

    private void printLink() throws IOException {
        JsonNode made = managers.call("POST", "/v1/sign-in/links", null);
        String link = made.path("link").asString();
        printer.print(
                made,
                () -> (Terminal.out() ? QrImage.of(link).map(QrImage::text).orElse("") : "")
                        + "This link opens the web page as you, once, until "
                        + made.path("expires").asString() + ":\n\n    " + link + "\n");
    }
}
