package io.wgfabric.cli.nativeimage;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * The {@code --token} option of a join, separated from the other arguments. Every user can read a command line for as
 * long as the node runs, so the executable starts itself again with the token in its environment.
 */
record TokenArgument(String token, List<String> otherArguments) {
    private static final String OPTION = "--token";

    /** Returns the token of {@code fabric peer join}. An option without a value is left for the parser to report. */
    static Optional<TokenArgument> extract(List<String> arguments) {
        if (!arguments.containsAll(List.of("peer", "join"))) {
            return Optional.empty();
        }
        String token = null;
        List<String> others = new ArrayList<>();
        for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
            String argument = rest.next();
            if (argument.startsWith(OPTION + "=")) {
                token = argument.substring(OPTION.length() + 1);
            } else if (argument.equals(OPTION) && rest.hasNext()) {
                token = rest.next();
            } else {
                others.add(argument);
            }
        }
        return Optional.ofNullable(token).map(found -> new TokenArgument(found, others));
    }

    @Override
    public String toString() {
        return "TokenArgument" + otherArguments;
    }
}
