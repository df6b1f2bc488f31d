/** Writes load test results as full latency histograms, a JSON summary and a self-contained HTML report. */
@NullMarked
package io.wgfabric.scale.report;

import org.jspecify.annotations.NullMarked;
