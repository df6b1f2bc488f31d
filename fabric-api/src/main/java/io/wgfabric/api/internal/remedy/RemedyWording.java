package io.wgfabric.api.internal.remedy;

import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.Remedy;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Words remedies in the terms of one interface, such as the CLI.
 *
 * <p>The code that finds a problem does not know who will read about it. Its text is therefore complete without a command
 * or a method, and ends with the remedy in general words: {@code address 10.0.0.5 is reserved; release it}. An interface
 * only continues that sentence, for example by {@code with ipam().release(…)}.
 */
public interface RemedyWording {
    /** Adds nothing to the general words. */
    RemedyWording NONE = (action, arguments) -> "";

    /** Returns the words to append, with their leading space or punctuation. Empty if the general words suffice. */
    String continuation(RemedyAction action, Map<String, String> arguments);

    /** Returns the text of a problem, continued by its remedy if it has one that this release knows. */
    default String word(String text, @Nullable Remedy remedy) {
        return remedy == null
                ? text
                : text
                        + RemedyAction.of(remedy)
                                .map(action -> continuation(action, remedy.arguments()))
                                .orElse("");
    }

    default String word(Message message) {
        return word(message.toString(), MessageRemedies.of(message));
    }

    /**
     * Like {@link #word(String, Remedy)}, for the description of a failure. The remedy of a cause counts only if the description still ends
     * with the sentence that it continues.
     */
    default String wordFailure(String description, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof HasRemedy source
                    && source.remedy() != null
                    && description.endsWith(String.valueOf(cause.getMessage()))) {
                return word(description, source.remedy());
            }
        }
        return description;
    }
}
