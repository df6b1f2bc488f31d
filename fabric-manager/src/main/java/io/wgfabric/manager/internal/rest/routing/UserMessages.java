package io.wgfabric.manager.internal.rest.routing;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.nodes.NodeOwner;
import java.util.Set;

/**
 * Words problems for users, who have no role and cannot act on a setting or on an operator's command. A message that is
 * not listed here becomes a general one, so that new wording for operators never reaches a user.
 */
public final class UserMessages {
    private static final String CONTACT = "; contact your administrator";
    static final String GENERAL = "this is not possible at the moment" + CONTACT;

    private UserMessages() {}

    /** Returns whether the callers of a route are users. */
    public static boolean isForUsers(ApiRoute route) {
        ApiRoute.OperationName operation = route.operation();
        return operation != null
                && (operation.tag() == ApiTag.ACCOUNT
                        || Set.of("startNodeSignIn", "pollNodeSignIn", "joinDevice", "previewDeviceJoin")
                                .contains(operation.id()));
    }

    /** Returns the error response for a failed request of a user. It has another detail than for an operator, and no remedy. */
    public static ProblemDetails problem(Throwable failure) {
        ProblemDetails problem = ProblemDetails.of(failure);
        String detail = ProblemDetails.unwrap(failure) instanceof CommandRejectedException rejected
                ? describe(rejected.rejection())
                : describe(problem);
        return new ProblemDetails(
                problem.type(), problem.title(), problem.status(), detail, null, problem.epoch(), problem.revision());
    }

    private static String describe(ProblemDetails problem) {
        if (problem.status() >= 500) {
            return "the service is temporarily unavailable; try again in a few minutes";
        }
        return switch (problem.status()) {
            case 401 -> "you are not signed in; sign in again, and contact your administrator if that fails";
            case 424 -> "the sign-in service is unavailable; try again later, or contact your administrator";
            // The others describe the request itself.
            default -> problem.detail();
        };
    }

    private static String describe(CommandRejection rejection) {
        return rejection.reason().slug().startsWith("token-")
                ? "this invitation is not valid, has expired or was already used; ask your administrator for a new one"
                : describe(rejection.detail());
    }

    /** Returns why a node is expired or quarantined. Only operators see why a user's node is quarantined. */
    public static String describeExclusion(Node node) {
        if (node.isExpired()) {
            return describe(node.status().reason());
        }
        NodeOwner owner = node.owner();
        return owner != null && owner.expires() != null
                ? "your administrator has blocked this device"
                : node.status().cause();
    }

    public static String describe(Message message) {
        return MessageCode.find(message.code()).map(UserMessages::describe).orElse(GENERAL);
    }

    private static String describe(MessageCode code) {
        return switch (code) {
            case USER_IS_REMOVED -> "your account was removed from this network" + CONTACT;
            case USER_IS_SUSPENDED -> "your account is suspended" + CONTACT;
            case USER_IN_NO_NODE_GROUP, USER_NODES_DISABLED, SIGN_IN_DISABLED, USER_OF_OTHER_PROVIDER ->
                "your account is not allowed to connect devices to this network; ask your administrator for access";
            case USER_ACCOUNT_REPLACED -> "this account was replaced; sign in with your new account";
            case USER_NOT_CONFIRMED, USER_CONFIRMATION_LAPSED ->
                "your account could not be confirmed; sign in again, and contact your administrator if that fails";
            case SIGN_IN_EXPIRED -> "your sign-in has expired";
            case USER_HAS_QUARANTINED_NODE -> "you cannot add a device while one of yours is blocked" + CONTACT;
            case REMOVAL_OF_QUARANTINED_NODE -> "this device is blocked, so only your administrator can remove it";
            case USER_NODE_LIMIT_REACHED ->
                "you have reached your limit of devices; remove one on the page 'My devices'";
            case USER_ENROLLMENT_LIMIT_REACHED ->
                "too many of your devices are still being set up; try again in "
                        + ClusterLimits.ENROLLMENT_TTL.toMinutes() + " minutes";
            case NAME_RESERVED,
                    NAME_PROTECTED,
                    NAME_LOOKS_LIKE_ID,
                    NAME_RESERVED_FOR_GATEWAYS,
                    NAME_USED_BY_DNS_RECORD,
                    NAME_USED_BY_SERVICE,
                    NAME_USED_BY_NODE,
                    NAME_IN_OTHER_TENANT,
                    DEVICE_NAME_TAKEN -> "this name is not available; choose another";
            case NODE_LIMIT_REACHED, DEVICE_LIMIT_REACHED, USER_LIMIT_REACHED, ADDRESSES_EXHAUSTED ->
                "this network is full" + CONTACT;
            case TOO_MANY_REQUESTS -> "the service is busy; try again in a minute";
            default -> GENERAL;
        };
    }
}
