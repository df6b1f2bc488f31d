/** The fabric as an application embeds it: tokens, admission, and the check of an exported audit chain. */
@NullMarked
package io.wgfabric.core;

import org.jspecify.annotations.NullMarked;
