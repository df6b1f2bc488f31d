/** Requests, errors and watches, which all parts of the Java API share. */
@NullMarked
package io.wgfabric.client.internal.rest;

import org.jspecify.annotations.NullMarked;
