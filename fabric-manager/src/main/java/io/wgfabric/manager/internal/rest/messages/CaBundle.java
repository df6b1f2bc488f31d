package io.wgfabric.manager.internal.rest.messages;

/**
 * The cluster's CA certificates, with which a TLS client verifies the managers.
 *
 * @param pem one PEM certificate (RFC 7468), or two during a CA rotation, with the active one first
 */
public record CaBundle(String pem) {}
