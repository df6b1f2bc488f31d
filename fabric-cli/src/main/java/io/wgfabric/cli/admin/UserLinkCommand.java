package io.wgfabric.cli.admin;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.UserInfo;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.manager.internal.client.RestFabricClient;
import io.wgfabric.manager.internal.rest.messages.ApiRequests.IdentityProviderSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code fabric user link}. */
@Command(
        name = "link",
        description = {
            "Move users to other accounts at an identity provider. They keep their names, nodes and credentials.",
            "Each must sign in within signIn.maxUnconfirmed to keep access. If the account has signed in already, the"
                    + " two users become one, which needs --merge."
        },
        footer = {
            "  fabric user link alice --subject 00u1a2b3c4",
            "  fabric user link --from-issuer https://a.example --issuer https://b.example"
        })
final class UserLinkCommand extends AbstractApiCommand {
    @Parameters(arity = "0..1", paramLabel = "USER", description = "ID or approved name of the user.")
    private @Nullable String user;

    @Option(
            names = "--from-issuer",
            paramLabel = "URL",
            description = "Instead of one user, link all users of this issuer, and keep their subjects. Use it only"
                    + " if the same provider has a new URL.")
    private @Nullable String fromIssuer;

    @Option(
            names = "--issuer",
            paramLabel = "URL",
            description = "Issuer of the account. Default: the cluster's identity provider.")
    private @Nullable String issuer;

    @Option(
            names = "--subject",
            paramLabel = "SUBJECT",
            description = "The provider's ID for the account (the claim 'sub'). Default: unchanged.")
    private @Nullable String subject;

    @Option(
            names = "--merge",
            description = "If the account already has a user, make the two users one. This cannot be undone.")
    private boolean merge;

    @Override
    protected void run() throws IOException {
        if ((user == null) == (fromIssuer == null) || (fromIssuer != null && subject != null)) {
            throw new IllegalArgumentException("specify either a user, or --from-issuer without --subject");
        }
        RestFabricClient api = client.api();
        String target = issuer != null ? issuer : currentIssuer(api);
        if (user == null) {
            linkAll(api, target);
            return;
        }
        UserInfo found = api.getUser(user, false).value().user();
        if (subject == null && (found.issuer() == null || found.issuer().equals(target))) {
            throw new IllegalArgumentException("specify the account of user " + found.name() + " with --subject");
        }
        requireNoMerge(api.listUsers().value(), found, target, Objects.requireNonNullElse(subject, found.subject()));
        printer.print(
                api.linkUser(user, target, Objects.requireNonNullElse(subject, found.subject())),
                UserLinkCommand::format);
    }

    private static String currentIssuer(RestFabricClient api) {
        return Optional.ofNullable(api.getIdentityProvider().value().provider())
                .map(IdentityProviderSettings::issuer)
                .orElseThrow(
                        () -> new IllegalArgumentException("the cluster has no identity provider; specify --issuer"));
    }

    /**
     * Includes removed users, who could otherwise sign in as new ones. A repeated run continues with those that are
     * left.
     */
    private void linkAll(RestFabricClient api, String target) throws IOException {
        List<UserInfo> all = api.listUsers().value();
        List<UserInfo> users = all.stream()
                .filter(each -> Objects.equals(each.issuer(), fromIssuer))
                .toList();
        if (users.isEmpty() || target.equals(fromIssuer)) {
            throw new IllegalArgumentException(
                    users.isEmpty()
                            ? "no user has the issuer " + fromIssuer + "; see 'fabric user list'"
                            : "specify the new issuer with --issuer");
        }
        users.forEach(each -> requireNoMerge(all, each, target, each.subject()));
        List<UserInfo> linked = new ArrayList<>();
        for (UserInfo each : TableCellFormatter.sortedByName(users, UserInfo::name)) {
            UserInfo result = api.linkUser(each.id(), target, each.subject()).value();
            printer.progress(format(result).strip());
            linked.add(result);
        }
        printer.printValue(linked, () -> "Linked " + pluralize(linked.size(), "user") + " to " + target + ".\n");
    }

    private void requireNoMerge(List<UserInfo> all, UserInfo source, String newIssuer, String newSubject) {
        String id = Actor.User.idOf(newIssuer, newSubject);
        for (UserInfo other : all) {
            if (!merge && other.id().equals(id) && !id.equals(source.id())) {
                throw new IllegalArgumentException("the subject " + newSubject + " belongs to the user " + other.name()
                        + ", who owns " + pluralize(other.nodes(), "node") + "; if that is the same person as "
                        + source.name() + ", add --merge");
            }
        }
    }

    private static String format(UserInfo user) {
        return "Linked user " + user.name() + " to the subject " + user.subject()
                + (user.cause() == null ? "" : "; " + user.cause()) + ".\n";
    }
}
