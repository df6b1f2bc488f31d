/** The certificates of a manager's HTTPS port, and the choice between them. */
@NullMarked
package io.wgfabric.manager.internal.tls;

import org.jspecify.annotations.NullMarked;
