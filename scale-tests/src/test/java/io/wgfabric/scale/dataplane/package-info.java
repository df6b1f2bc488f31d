/** Data plane test tools that count every packet between real nodes while a test disrupts them. */
@NullMarked
package io.wgfabric.scale.dataplane;

import org.jspecify.annotations.NullMarked;
