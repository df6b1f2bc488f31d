@NullMarked
package io.wgfabric.cli;

import org.jspecify.annotations.NullMarked;
