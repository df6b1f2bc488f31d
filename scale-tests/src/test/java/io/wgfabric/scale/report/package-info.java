/** Tests of the HTML, JSON and histogram files of a test report. */
@NullMarked
package io.wgfabric.scale.report;

import org.jspecify.annotations.NullMarked;
