/** The requests, events and exceptions that the in-process API and the REST client share. */
@NullMarked
package io.wgfabric.api;

import org.jspecify.annotations.NullMarked;
