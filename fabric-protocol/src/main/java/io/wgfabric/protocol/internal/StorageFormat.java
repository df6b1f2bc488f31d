package io.wgfabric.protocol.internal;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The format of a data directory or backup, and the version of the software that introduced it there.
 *
 * <ul>
 *   <li>1: the first builds of 0.2.0. Its backups and the directories of its peers can be read.
 *   <li>2: 0.2.0, at feature level 1. Its data directories have the same marker as those of format 1.
 *   <li>3: 0.3.0, at feature level 2.
 * </ul>
 *
 * <p>Every later release must keep these two fields, so that this one can name the version that a user needs.
 *
 * @param release null if the data does not say
 */
public record StorageFormat(int format, @Nullable String release) {
    /** The format that this build writes. */
    public static final StorageFormat CURRENT = new StorageFormat(3, BuildVersion.text());

    /** The format of 0.2.0, which is the lowest number that any release has stored. */
    public static final StorageFormat FORMAT_2 = new StorageFormat(2, "0.2.0");

    /** Returns why this build cannot read data of this format, and the remedy. The text follows the name of the data. */
    public Optional<String> findIncompatibility() {
        if (format >= FORMAT_2.format && format <= CURRENT.format) {
            return Optional.empty();
        }
        String remedy = format > CURRENT.format && release != null && !release.equals(CURRENT.release)
                ? "use version " + release + " or later"
                : "use the version that wrote it";
        return Optional.of("has format " + format + ", which version " + CURRENT.release + " cannot read; " + remedy);
    }
}
