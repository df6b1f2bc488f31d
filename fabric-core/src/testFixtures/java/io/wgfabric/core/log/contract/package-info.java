/** The contract test that every multi-member {@link io.wgfabric.core.log.ReplicatedLog} must pass. */
@NullMarked
package io.wgfabric.core.log.contract;

import org.jspecify.annotations.NullMarked;
