/** The contract test that every multi-member {@link io.wgfabric.core.internal.log.ReplicatedLog} must pass. */
@NullMarked
package io.wgfabric.core.internal.log.contract;

import org.jspecify.annotations.NullMarked;
