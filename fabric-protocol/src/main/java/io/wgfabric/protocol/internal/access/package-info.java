/** Evaluates access policies and compiles them into packet filters, without side effects. */
@NullMarked
package io.wgfabric.protocol.internal.access;

import org.jspecify.annotations.NullMarked;
