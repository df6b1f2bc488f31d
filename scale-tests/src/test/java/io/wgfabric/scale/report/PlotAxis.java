package io.wgfabric.scale.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A linear plot axis from zero to {@code end}, which is a multiple of {@code step}. */
record PlotAxis(double end, double step) {
    private static final double TEN = 10;
    private static final double[] STEP_MULTIPLIERS = {1, 2, 2.5, 5, TEN};

    /** Returns an axis from zero to at least {@code maxValue}, with at most {@code maxTicks} ticks after zero. */
    static PlotAxis covering(double maxValue, int maxTicks) {
        double span = maxValue > 0 ? maxValue : 1;
        double magnitude = Math.pow(TEN, Math.floor(Math.log10(span / maxTicks)));
        for (double multiplier : STEP_MULTIPLIERS) {
            double step = multiplier * magnitude;
            double end = Math.ceil(span / step - 1e-9) * step;
            if (end / step <= maxTicks + 1e-9) {
                return new PlotAxis(end, step);
            }
        }
        return new PlotAxis(span, span);
    }

    List<Double> ticks() {
        List<Double> ticks = new ArrayList<>();
        for (int i = 0; i * step <= end * (1 + 1e-9); i++) {
            ticks.add(i * step);
        }
        return ticks;
    }

    /** Formats the label of an axis tick. The tick spacing determines the number of decimal places. */
    String label(double tick) {
        int digits = (int) Math.max(0, Math.ceil(-Math.log10(step) - 1e-9));
        boolean needsExtraDigit =
                Math.abs(step * Math.pow(TEN, digits) - Math.rint(step * Math.pow(TEN, digits))) > 1e-6;
        return String.format(Locale.ROOT, "%,." + (needsExtraDigit ? digits + 1 : digits) + "f", tick);
    }

    /** Returns a value's position on the axis, from 0 to 1. */
    double fractionOf(double value) {
        return value / end;
    }
}
