package io.wgfabric.core.internal.fuzz;

import java.util.List;
import java.util.Random;

/**
 * A parser to be fuzz tested.
 *
 * @param validInputs inputs that the parser accepts
 */
record FuzzTarget(String name, List<byte[]> validInputs, FuzzMutation mutation, InputParser parser) {
    /** Parses one input. It throws only for an undocumented exception or a violated invariant. */
    interface InputParser {
        /** Returns whether the input was accepted. */
        boolean accepts(byte[] input) throws Exception;
    }

    /** Returns the mutated input for a seed. */
    byte[] input(long seed) {
        Random random = new Random(name.hashCode() * 0x9e3779b97f4a7c15L + seed);
        byte[] base = validInputs.get(random.nextInt(validInputs.size()));
        byte[] donor = validInputs.get(random.nextInt(validInputs.size()));
        return mutation.mutate(random, base, donor);
    }

    @Override
    public String toString() {
        return name;
    }
}
