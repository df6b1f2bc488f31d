/** The commands for tenants. */
@NullMarked
package io.wgfabric.cli.tenants;

import org.jspecify.annotations.NullMarked;
