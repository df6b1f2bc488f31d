/**
 * The node agent, which joins the cluster, verifies netmaps, reconciles WireGuard, rotates keys and sends heartbeats.
 */
@NullMarked
package io.wgfabric.agent;

import org.jspecify.annotations.NullMarked;
