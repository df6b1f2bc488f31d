package io.wgfabric.core.internal.fuzz;

import java.util.Random;

/** Produces a corrupted copy of a valid fuzzing input. The same random sequence yields the same result. */
interface FuzzMutation {
    /** The maximum size of a mutated input, in bytes. It is slightly above the largest allowed request body. */
    int MAX_BYTES = 80_000;

    /**
     * Returns a randomly corrupted copy of the input.
     *
     * @param donor another valid input of the same type, from which fragments may be copied
     */
    byte[] mutate(Random random, byte[] input, byte[] donor);

    /** Returns a mutation that picks one of the arguments at random. Repeating an argument increases its weight. */
    static FuzzMutation oneOf(FuzzMutation... mutations) {
        return (random, input, donor) -> mutations[random.nextInt(mutations.length)].mutate(random, input, donor);
    }

    /** Returns a mutation that applies this one up to four times. */
    default FuzzMutation repeated() {
        return (random, input, donor) -> {
            byte[] mutated = input;
            for (int i = random.nextInt(4); i >= 0; i--) {
                mutated = mutate(random, mutated, donor);
            }
            return mutated;
        };
    }
}
