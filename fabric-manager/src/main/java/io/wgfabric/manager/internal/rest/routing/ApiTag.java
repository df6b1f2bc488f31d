package io.wgfabric.manager.internal.rest.routing;

/** A group of operations. Generated clients have one class per tag. The OpenAPI document quotes these comments. */
public enum ApiTag {
    /** Inspect and manage the members of the cluster: managers, peers and devices. */
    NODES,
    /** Issue and revoke the join tokens that admit new nodes. */
    TOKENS,
    /** Connect WireGuard clients that run no agent, such as phones, through gateway nodes. */
    DEVICES,
    /** Control which nodes may connect to which. */
    POLICY,
    /** Manage the names in the cluster's DNS domain, and forward private domains to other servers. */
    DNS,
    /** Give the healthy nodes of a tag one DNS name. */
    SERVICES,
    /** Isolate customers' peers from each other, with their own names and rules. */
    TENANTS,
    /** Manage the address pools, and reserve overlay addresses. */
    IPAM,
    /** Configure the topology and key rotation, and inspect the tunnels between nodes. */
    MESH,
    /** Grant access to this API, with operator credentials or an OpenID Connect provider. */
    OPERATORS,
    /** Inspect and remove the people who own nodes or have created credentials. */
    USERS,
    /** Add, renew and remove your own nodes, after signing in through the identity provider. */
    ACCOUNT,
    /** Rotate the keys with which the cluster signs and encrypts. */
    KEYS,
    /** Read the cluster's status and audit log, and back up its state. */
    CLUSTER,
    /** Check the health of one manager and scrape its metrics. */
    MONITORING,
    /** Sign in to the web UI. Only the web UI can use the resulting session cookie. */
    SESSIONS,
    /** The protocol between agents and managers. Other clients do not need these operations. */
    AGENT
}
