@NullMarked
package io.wgfabric.cli.members;

import org.jspecify.annotations.NullMarked;
