/**
 * Diagnostics behind {@code fabric doctor} for a host, its node and the managers. Probes collect facts, and pure check
 * functions evaluate them.
 */
@NullMarked
package io.wgfabric.cli.doctor;

import org.jspecify.annotations.NullMarked;
