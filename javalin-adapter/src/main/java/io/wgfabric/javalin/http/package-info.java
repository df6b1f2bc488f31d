/** The Javalin plugin that serves an embedded manager. */
@NullMarked
package io.wgfabric.javalin.http;

import org.jspecify.annotations.NullMarked;
