/** The implementation of the in-process API, and the admission of nodes and devices. */
@NullMarked
package io.wgfabric.core.internal.service;

import org.jspecify.annotations.NullMarked;
