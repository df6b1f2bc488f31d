/** The manager's REST API: authentication, the route table and netmap update streams. */
@NullMarked
package io.wgfabric.manager.internal.rest;

import org.jspecify.annotations.NullMarked;
