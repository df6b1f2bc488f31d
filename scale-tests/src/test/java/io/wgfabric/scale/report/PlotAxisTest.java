package io.wgfabric.scale.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PlotAxisTest {
    @Test
    void usesRoundTickSteps() {
        assertEquals(
                List.of(0.0, 10.0, 20.0, 30.0, 40.0, 50.0),
                PlotAxis.covering(47, 5).ticks());
        assertEquals(
                List.of(0.0, 25.0, 50.0, 75.0, 100.0, 125.0),
                PlotAxis.covering(103, 5).ticks());
        assertEquals(List.of(0.0, 1.0), PlotAxis.covering(1, 1).ticks());
        assertEquals(
                List.of(0.0, 20.0, 40.0, 60.0, 80.0, 100.0),
                PlotAxis.covering(100, 5).ticks());
    }

    @Test
    void coversMaximumWithFewTicks() {
        Random random = new Random(7);
        for (int i = 0; i < 2_000; i++) {
            double max = Math.pow(10, random.nextDouble() * 12 - 4);
            PlotAxis axis = PlotAxis.covering(max, 1 + i % 10);
            assertTrue(axis.fractionOf(max) <= 1 + 1e-9, () -> "maximum is beyond the end of the axis: " + axis);
            assertTrue(axis.fractionOf(max) > 0.1, () -> "axis is mostly empty: " + axis);
            assertTrue(axis.ticks().size() <= 2 + i % 10, () -> "too many ticks: " + axis);
        }
    }

    @Test
    void labelPrecisionMatchesStep() {
        assertEquals("0.5", PlotAxis.covering(4, 10).label(0.5));
        assertEquals("0.25", PlotAxis.covering(1.1, 5).label(0.25));
        assertEquals("2.5", PlotAxis.covering(12, 5).label(2.5));
        assertEquals("1,000", PlotAxis.covering(4_000, 5).label(1_000));
    }

    @Test
    void emptyAxisEndsAtOne() {
        assertEquals(1, PlotAxis.covering(0, 5).end(), 1e-9);
    }
}
