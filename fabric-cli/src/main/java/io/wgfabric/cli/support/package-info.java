/** Options, stored contexts and base classes that several commands share. */
@NullMarked
package io.wgfabric.cli.support;

import org.jspecify.annotations.NullMarked;
