/** Configures a peer from {@code fabric.peer.*} and a manager from {@code fabric.manager.*}. */
@NullMarked
package io.wgfabric.spring;

import org.jspecify.annotations.NullMarked;
