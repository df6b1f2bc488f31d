/** A manager inside an application. */
@NullMarked
package io.wgfabric.manager;

import org.jspecify.annotations.NullMarked;
