/** The cluster members that the replication benchmarks compare, and their clients. */
@NullMarked
package io.wgfabric.scale.bench.member;

import org.jspecify.annotations.NullMarked;
