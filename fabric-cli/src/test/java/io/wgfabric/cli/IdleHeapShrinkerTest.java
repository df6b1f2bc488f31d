package io.wgfabric.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class IdleHeapShrinkerTest {
    private static final long MIB = 1 << 20;

    private static final class FakeHeap implements IdleHeapShrinker.Heap {
        long committed = 200 * MIB;
        long used = 60 * MIB;
        long old = 20 * MIB;
        int collections;
        long youngCollections;

        @Override
        public long committed() {
            return committed;
        }

        @Override
        public long used() {
            return used;
        }

        @Override
        public long oldGenerationUsed() {
            return old;
        }

        @Override
        public long collectionCount() {
            return collections + youngCollections;
        }

        @Override
        public void shrink() {
            collections++;
            used = old;
            committed = 2 * old;
        }
    }

    private final FakeHeap heap = new FakeHeap();
    private final IdleHeapShrinker shrinker = new IdleHeapShrinker(heap);

    private int collectionsAfterChecks(int checks, long mibPerCheck) {
        for (int i = 0; i < checks; i++) {
            heap.used += mibPerCheck * MIB;
            shrinker.check();
        }
        return heap.collections;
    }

    @Test
    void shrinksOnceWhenTheLoadIsOver() {
        assertEquals(0, collectionsAfterChecks(3, 40));
        heap.youngCollections++;
        assertEquals(0, collectionsAfterChecks(1, 1));
        assertEquals(1, collectionsAfterChecks(1, 1));
        assertEquals(1, collectionsAfterChecks(100, 0));
    }

    @Test
    void waitsBeforeShrinkingAHeapThatGrewAgain() {
        assertEquals(1, collectionsAfterChecks(1, 0));
        heap.committed = 200 * MIB;
        assertEquals(1, collectionsAfterChecks(8, 0));
        assertEquals(2, collectionsAfterChecks(1, 0));
    }

    @Test
    void doesNotPauseAManagerWithALargeState() {
        heap.old = 100 * MIB;
        assertEquals(0, collectionsAfterChecks(100, 0));
    }
}
