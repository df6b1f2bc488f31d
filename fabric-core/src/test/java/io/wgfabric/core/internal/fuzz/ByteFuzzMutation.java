package io.wgfabric.core.internal.fuzz;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;

/** A format-agnostic fuzzing mutation that flips, truncates, duplicates, splices and fills bytes. */
final class ByteFuzzMutation implements FuzzMutation {
    private static final int[] EXTREMES = {0, -1, 1, Integer.MAX_VALUE, Integer.MIN_VALUE, 1 << 16, 1 << 24, -2};

    /** Byte sequences that often break parsers, such as NUL, a lone surrogate and a byte order mark. */
    private static final byte[][] SPECIAL_SEQUENCES = {
        {0},
        {(byte) 0xed, (byte) 0xa0, (byte) 0x80},
        {(byte) 0xc0, (byte) 0x80},
        {(byte) 0xf8, (byte) 0x88, (byte) 0x80, (byte) 0x80, (byte) 0x80},
        utf8("\ufeff"),
        utf8("\u0661\u0662"),
        utf8("\u202e"),
        utf8("\ud83d\ude00"),
        utf8("\\u0000"),
        utf8("\r\n\r\n"),
        utf8("${jndi:x}%s%n"),
        utf8("../../..")
    };

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] mutate(Random random, byte[] input, byte[] donor) {
        if (input.length == 0) {
            return SPECIAL_SEQUENCES[random.nextInt(SPECIAL_SEQUENCES.length)].clone();
        }
        int offset = random.nextInt(input.length);
        int end = offset + random.nextInt(Math.min(input.length - offset, 64) + 1);
        return switch (random.nextInt(10)) {
            case 0 -> withByte(input, offset, (byte) (input[offset] ^ 1 << random.nextInt(8)));
            case 1 -> withByte(input, offset, (byte) random.nextInt());
            case 2 -> Arrays.copyOf(input, offset);
            case 3 -> replaceRange(input, offset, end, new byte[0]);
            case 4 -> replaceRange(input, offset, offset, Arrays.copyOfRange(input, offset, end));
            case 5 -> replaceRange(input, offset, end, SPECIAL_SEQUENCES[random.nextInt(SPECIAL_SEQUENCES.length)]);
            case 6 -> replaceRange(input, offset, input.length, tail(random, donor));
            case 7 -> replaceRange(input, offset, end, filler(random, random.nextInt(600)));
            case 8 -> withExtremeInt(random, input, offset);
            // Large fills are rare because long inputs are slow.
            default ->
                random.nextInt(40) == 0
                        ? replaceRange(input, offset, offset, filler(random, random.nextInt(MAX_BYTES)))
                        : withByte(input, offset, (byte) (input[offset] + 1));
        };
    }

    private static byte[] withByte(byte[] input, int offset, byte value) {
        byte[] mutated = input.clone();
        mutated[offset] = value;
        return mutated;
    }

    private static byte[] tail(Random random, byte[] donor) {
        return Arrays.copyOfRange(donor, random.nextInt(donor.length + 1), donor.length);
    }

    private static byte[] filler(Random random, int length) {
        byte[] filler = new byte[length];
        if (random.nextBoolean()) {
            Arrays.fill(filler, (byte) random.nextInt());
        } else {
            random.nextBytes(filler);
        }
        return filler;
    }

    private static byte[] withExtremeInt(Random random, byte[] input, int offset) {
        byte[] mutated = input.clone();
        if (offset + Integer.BYTES <= mutated.length) {
            ByteBuffer.wrap(mutated).putInt(offset, EXTREMES[random.nextInt(EXTREMES.length)]);
        }
        return mutated;
    }

    /** Returns the input with a range replaced, truncated to the size limit. */
    static byte[] replaceRange(byte[] input, int from, int to, byte[] replacement) {
        int length = input.length - (to - from) + replacement.length;
        byte[] mutated = Arrays.copyOf(input, from + replacement.length + input.length - to);
        System.arraycopy(replacement, 0, mutated, from, replacement.length);
        System.arraycopy(input, to, mutated, from + replacement.length, input.length - to);
        return length <= MAX_BYTES ? mutated : Arrays.copyOf(mutated, MAX_BYTES);
    }
}
