@NullMarked
package io.wgfabric.cli.server;

import org.jspecify.annotations.NullMarked;
