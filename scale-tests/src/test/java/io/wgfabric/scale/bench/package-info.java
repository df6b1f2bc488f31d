/** Benchmarks, each with a main class that prints a table and writes its results as JSON. */
@NullMarked
package io.wgfabric.scale.bench;

import org.jspecify.annotations.NullMarked;
