/** Lets Tomcat 10.1 and 11 listen on the overlay. The application provides Tomcat. */
@NullMarked
package io.wgfabric.peer.tomcat;

import org.jspecify.annotations.NullMarked;
