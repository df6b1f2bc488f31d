/** Configures a peer from {@code fabric.peer.*} and a manager from {@code fabric.manager.*}, on Spring Boot 3.5 and 4. */
@NullMarked
package io.wgfabric.spring;

import org.jspecify.annotations.NullMarked;
