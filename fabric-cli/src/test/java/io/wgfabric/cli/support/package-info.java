@NullMarked
package io.wgfabric.cli.support;

import org.jspecify.annotations.NullMarked;
