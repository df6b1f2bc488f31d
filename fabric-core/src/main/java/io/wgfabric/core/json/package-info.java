/** Modules that let an application's Jackson mapper read and write the types of this library. */
@NullMarked
package io.wgfabric.core.json;

import org.jspecify.annotations.NullMarked;
