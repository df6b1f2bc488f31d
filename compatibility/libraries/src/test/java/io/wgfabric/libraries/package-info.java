/** Runs the code of docs/reference/java-libraries.md with the real libraries and servers. */
@NullMarked
package io.wgfabric.libraries;

import org.jspecify.annotations.NullMarked;
