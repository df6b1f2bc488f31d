@NullMarked
package io.wgfabric.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
