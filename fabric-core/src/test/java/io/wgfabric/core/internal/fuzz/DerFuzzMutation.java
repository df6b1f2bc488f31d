package io.wgfabric.core.internal.fuzz;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * A fuzzing mutation for DER (X.690) that changes one element of a certificate or CSR. Enclosing lengths are
 * recomputed, unless the mutation is a false length.
 */
final class DerFuzzMutation implements FuzzMutation {
    private static final int CONSTRUCTED = 0x20;
    private static final int MAX_DEPTH = 24;

    /** A DER element, with either children or content bytes. */
    private static final class DerElement {
        int tag;
        final List<DerElement> children = new ArrayList<>();
        byte[] bytes = new byte[0];
        /** A forged encoding of the element's length. If it is empty, the real length is written. */
        byte[] fakeLength = new byte[0];
    }

    @Override
    public byte[] mutate(Random random, byte[] input, byte[] donorInput) {
        List<DerElement> roots = parse(input, 0, input.length, 0);
        List<DerElement> all = new ArrayList<>();
        roots.forEach(root -> collect(root, all));
        if (all.isEmpty()) {
            return new ByteFuzzMutation().mutate(random, input, donorInput);
        }
        mutateElement(random, all.get(random.nextInt(all.size())), all);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        roots.forEach(root -> write(root, out));
        return out.size() <= MAX_BYTES ? out.toByteArray() : input;
    }

    private static void mutateElement(Random random, DerElement element, List<DerElement> all) {
        DerElement donor = all.get(random.nextInt(all.size()));
        switch (random.nextInt(8)) {
            case 0 -> element.fakeLength = fakeLength(random);
            case 1 -> element.tag = random.nextInt(256);
            case 2 -> element.children.clear();
            case 3 -> {
                if (!element.children.isEmpty()) {
                    DerElement child = element.children.get(random.nextInt(element.children.size()));
                    for (int i = random.nextInt(60); i >= 0; i--) {
                        element.children.add(child);
                    }
                }
            }
            case 4 -> nest(element, 1 + random.nextInt(random.nextInt(10) == 0 ? 4_000 : 20));
            case 5 -> {
                element.children.clear();
                element.bytes = donor.bytes;
                element.tag = donor.tag;
            }
            case 6 -> {
                byte[] filler = new byte[random.nextInt(random.nextInt(10) == 0 ? 20_000 : 80)];
                random.nextBytes(filler);
                element.children.clear();
                element.bytes = filler;
            }
            default -> element.bytes = new ByteFuzzMutation().mutate(random, element.bytes, donor.bytes);
        }
    }

    /** Returns an invalid length encoding, such as a huge, indefinite or overlong one. */
    private static byte[] fakeLength(Random random) {
        byte[][] lengths = {
            {(byte) 0x80},
            {(byte) 0x84, 0x7f, (byte) 0xff, (byte) 0xff, (byte) 0xff},
            {(byte) 0x84, (byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff},
            {(byte) 0x88, 0x7f, -1, -1, -1, -1, -1, -1, -1},
            {(byte) 0xff},
            {(byte) 0x82, 0, 1},
            {0},
            {(byte) random.nextInt(128)},
            {(byte) 0x82, (byte) random.nextInt(), (byte) random.nextInt()}
        };
        return lengths[random.nextInt(lengths.length)];
    }

    private static void nest(DerElement element, int depth) {
        // Encode from the inside out, so that deep nesting needs no recursion.
        ByteArrayOutputStream inner = new ByteArrayOutputStream();
        write(element, inner);
        byte[] bytes = inner.toByteArray();
        for (int i = 0; i < depth; i++) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.write(0x30);
            out.writeBytes(length(bytes.length));
            out.writeBytes(bytes);
            bytes = out.toByteArray();
            if (bytes.length > MAX_BYTES) {
                break;
            }
        }
        element.tag = 0x30;
        element.children.clear();
        element.bytes = bytes;
    }

    private static void collect(DerElement element, List<DerElement> result) {
        result.add(element);
        element.children.forEach(child -> collect(child, result));
    }

    /** Parses the DER elements in a byte range. Empty unless the range is a sequence of complete elements. */
    private static List<DerElement> parse(byte[] in, int from, int to, int depth) {
        List<DerElement> elements = new ArrayList<>();
        int offset = from;
        while (offset < to) {
            if (to - offset < 2) {
                return List.of();
            }
            DerElement element = new DerElement();
            element.tag = in[offset++] & 0xff;
            int length = in[offset++] & 0xff;
            if (length > 0x80) {
                int count = length & 0x7f;
                if (count > 3 || to - offset < count) {
                    return List.of();
                }
                length = 0;
                for (int i = 0; i < count; i++) {
                    length = length << 8 | (in[offset++] & 0xff);
                }
            } else if (length == 0x80) {
                return List.of();
            }
            if (length > to - offset) {
                return List.of();
            }
            // Extensions wrap DER in octet strings, so parse those too if they hold complete elements.
            boolean mayContainDer = (element.tag & CONSTRUCTED) != 0 || element.tag == 0x04;
            if (mayContainDer && depth < MAX_DEPTH) {
                element.children.addAll(parse(in, offset, offset + length, depth + 1));
            }
            element.bytes = Arrays.copyOfRange(in, offset, offset + length);
            offset += length;
            elements.add(element);
        }
        return List.copyOf(elements);
    }

    private static void write(DerElement element, ByteArrayOutputStream out) {
        byte[] content = element.bytes;
        if (!element.children.isEmpty()) {
            ByteArrayOutputStream inner = new ByteArrayOutputStream();
            element.children.forEach(child -> write(child, inner));
            content = inner.toByteArray();
        }
        out.write(element.tag);
        out.writeBytes(element.fakeLength.length > 0 ? element.fakeLength : length(content.length));
        out.writeBytes(content);
    }

    private static byte[] length(int length) {
        if (length < 0x80) {
            return new byte[] {(byte) length};
        }
        return length < 0x10000
                ? new byte[] {(byte) 0x82, (byte) (length >> 8), (byte) length}
                : new byte[] {(byte) 0x83, (byte) (length >> 16), (byte) (length >> 8), (byte) length};
    }
}
