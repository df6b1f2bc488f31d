package io.wgfabric.cli.mesh;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts between megabits per second and the text of a relay rate. The units are those of {@code tc}. */
public final class RelayRateFormat implements ITypeConverter<Integer> {
    private static final String OFF = "off";
    private static final int MEGABITS_PER_GIGABIT = 1_000;
    private static final Pattern RATE =
            Pattern.compile("([1-9][0-9]{0,5}) ?([mg])bit(?:/s)?", Pattern.CASE_INSENSITIVE);

    public static int parse(String text) {
        if (text.equals(OFF)) {
            return 0;
        }
        Matcher rate = RATE.matcher(text);
        if (!rate.matches()) {
            throw new IllegalArgumentException(
                    "invalid relay rate '" + text + "': use a value such as 50mbit or 2gbit, or 'off'");
        }
        return Integer.parseInt(rate.group(1)) * (rate.group(2).equalsIgnoreCase("g") ? MEGABITS_PER_GIGABIT : 1);
    }

    public static String format(int mbps) {
        if (mbps == 0) {
            return OFF;
        }
        return mbps % MEGABITS_PER_GIGABIT == 0 ? mbps / MEGABITS_PER_GIGABIT + "gbit" : mbps + "mbit";
    }

    @Override
    public Integer convert(String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(String.valueOf(e.getMessage()));
        }
    }
}
