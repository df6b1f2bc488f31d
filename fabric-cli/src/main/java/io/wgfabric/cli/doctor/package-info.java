/** The diagnostics of {@code fabric doctor}. Probes collect facts, and pure check functions evaluate them. */
@NullMarked
package io.wgfabric.cli.doctor;

import org.jspecify.annotations.NullMarked;
