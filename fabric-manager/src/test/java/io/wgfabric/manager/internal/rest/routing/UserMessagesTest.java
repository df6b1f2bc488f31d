package io.wgfabric.manager.internal.rest.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.MessageCode;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class UserMessagesTest {
    private static final String ARGUMENT = "internal-detail";
    private static final Pattern OPERATOR_TERMS =
            Pattern.compile(ARGUMENT + "|signIn|fabric |--|cluster|node|quarantine|token|manager|operator");

    private static void assertFitForUsers(String text) {
        assertFalse(OPERATOR_TERMS.matcher(text).find(), text);
    }

    @Test
    void noRejectionNamesASettingOrACommand() {
        for (MessageCode code : MessageCode.values()) {
            for (ProblemType type : List.of(ProblemType.INVALID, ProblemType.TOKEN_EXPIRED)) {
                var rejection = new CommandRejection(
                        type, code.with(Collections.nCopies(8, ARGUMENT).toArray()));
                ProblemDetails problem = UserMessages.problem(new CommandRejectedException(rejection));
                assertFitForUsers(problem.detail());
                assertEquals(type.slug(), problem.slug());
            }
        }
    }

    @Test
    void failuresOfTheProviderAndTheManagersHideTheirCause() {
        for (int status : List.of(401, 424, 500, 503)) {
            ProblemDetails problem =
                    UserMessages.problem(new ProblemDetailsException(status, ProblemType.UNAVAILABLE, ARGUMENT));
            assertFitForUsers(problem.detail());
            assertEquals(status, problem.status());
        }
    }

    @Test
    void messageOfANewerReleaseBecomesTheGeneralOne() {
        assertEquals(UserMessages.GENERAL, UserMessages.describe(new Message("unknown", List.of(ARGUMENT))));
    }
}
