@NullMarked
package io.wgfabric.manager.server;

import org.jspecify.annotations.NullMarked;
