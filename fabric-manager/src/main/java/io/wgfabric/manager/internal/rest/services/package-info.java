/** The REST endpoints for services. */
@NullMarked
package io.wgfabric.manager.internal.rest.services;

import org.jspecify.annotations.NullMarked;
