/** The Tomcat protocol handler behind {@code OverlayConnector} and the Spring Boot starter. */
@NullMarked
package io.wgfabric.peer.internal.tomcat;

import org.jspecify.annotations.NullMarked;
