package io.wgfabric.agent.internal.wireguard;

/** The bytes of all WireGuard messages that have been exchanged with a peer. Only authentic ones count as received. */
public record PeerTraffic(long receivedBytes, long sentBytes) {}
