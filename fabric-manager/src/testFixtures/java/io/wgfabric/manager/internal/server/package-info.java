@NullMarked
package io.wgfabric.manager.internal.server;

import org.jspecify.annotations.NullMarked;
