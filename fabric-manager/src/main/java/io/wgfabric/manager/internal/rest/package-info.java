/** Assembles the REST API from the routes of all features. No feature depends on this package. */
@NullMarked
package io.wgfabric.manager.internal.rest;

import org.jspecify.annotations.NullMarked;
