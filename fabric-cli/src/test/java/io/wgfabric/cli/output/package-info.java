@NullMarked
package io.wgfabric.cli.output;

import org.jspecify.annotations.NullMarked;
