package io.wgfabric.api.ipam;

import io.wgfabric.api.net.Prefix;
import java.math.BigInteger;

/**
 * The usage counts of an address pool.
 *
 * @param pool the network from which addresses are allocated
 * @param size the number of allocatable addresses, which can exceed 64 bits for IPv6
 * @param leased the number of addresses leased to nodes
 * @param reserved the number of addresses reserved for a node name, whether leased or not
 * @param cooldown the number of addresses that were released or are held for a token, including those whose cooldown
 *     has already ended
 */
public record PoolUsage(Prefix pool, BigInteger size, int leased, int reserved, int cooldown) {}
