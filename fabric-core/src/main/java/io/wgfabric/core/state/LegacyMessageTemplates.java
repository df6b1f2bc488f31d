package io.wgfabric.core.state;

import io.wgfabric.api.common.TemplatedMessage;
import java.util.Map;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;

/**
 * Reproduces the error and audit messages of older releases. They are used until all managers support the new wording.
 * See {@link FeatureLevels#REVISED_MESSAGES}.
 *
 * <p><b>This table is a stored format; do not edit it.</b> The text is hashed into the audit chain and stored with
 * outcomes and nodes. A replica that replays an old log, or runs beside an older manager, must reproduce it byte for
 * byte, or its state diverges. A template that is not listed is the same at every level, and is equally frozen.
 */
final class LegacyMessageTemplates {
    /**
     * The old wording of each message, for compatibility with older managers. Each entry has the form {@code current
     * template <= legacy template}; a backslash continues the line.
     */
    private static final String TABLE = """
            %s is already routed through node %s <= %s is routed through node %s already
            %s is not a routable subnet <= %s is not routed between hosts
            %s is the cluster's own address pool and cannot be approved as a subnet route; if you want %s to relay \
            traffic between cluster nodes, run 'fabric node hub %s' \
                <= %s is the fabric itself; to have %s forward there for others: fabric node hub %s
            %s overlaps the approved subnet route %s <= %s overlaps with %s, which is routed through a node
            'internet' cannot be the source of a rule, because the overlay network accepts no connections from the \
            internet \
                <= nothing comes into the fabric from the internet, so no rule opens it from there
            , approval required <= , its nodes wait for approval
            , pending approval <= , waits for approval
            , rotation finished <= , rotation over
            ; nodes released from quarantine too early: %s <= ; quarantines that had ended too early: %s
            DNS record %s not found; see 'fabric dns list' <= no record is named %s; see 'fabric dns list'
            a WireGuard private key or pre-shared key must be 1 to %s bytes long after encryption \
                <= a sealed key has 1 to %s bytes
            a cluster can have at most %s gateways (nodes that agentless devices, such as phones, connect to) \
                <= a cluster has at most %s gateways
            a device's lifetime must be between 1 second and %s days <= a device expires after 1 second to %s days
            a grace period applies only to ephemeral nodes and must be between %s seconds and %s days \
                <= a grace time is for ephemeral nodes, between %s seconds and %s days
            a join token is required; create one with 'fabric token create' \
                <= a node joins with a token: fabric token create
            a manager must specify its API and Raft addresses, and other nodes must omit them \
                <= a manager, and only a manager, says where its services are
            a manager token cannot require approval, because a manager receives the cluster's secrets when it joins; \
            use a single-use token with a short TTL instead \
                <= a manager has the cluster's secrets once it has joined, so there is no waiting for approval; give \
            its token one use and a short life instead
            a node can advertise at most %s routes <= a node forwards to at most %s networks
            a policy can have at most %s rules and %s tests; use groups and tags to combine them \
                <= a policy has at most %s rules and %s tests; say more with each, by groups and tags
            a rule must have a source and a destination; use * for all nodes \
                <= a rule says from whom and to whom; * is every node
            a tag must be 1 to %s printable characters without spaces \
                <= a tag is 1 to %s printable characters without spaces
            a token must allow 1 to %s uses, or unlimited uses <= a token has 1 to %s uses, or unlimited
            a token or node can have at most %s tags <= a token or node has at most %s tags
            a token with a fixed address must be single-use; use --uses 1 \
                <= a token with a fixed address admits one node: use --uses 1
            a token's TTL must be between 1 second and %s days <= a token lives between 1 second and %s days
            a token's start time must be between 1970 and 2200 <= a token's first moment lies between 1970 and 2200
            aborted in phase %s%s <= given up in phase %s%s
            activated <= used
            active router for %s <= carries %s
            address %s is already reserved for node %s; release it first with 'fabric ipam release %s' \
                <= address %s is reserved for node %s already; drop that first with 'fabric ipam release %s'
            address %s is not in any address pool; see 'fabric ipam list' \
                <= address %s lies in no pool of this cluster; see 'fabric ipam list' for the pools
            address %s is reserved for node %s; release it first with 'fabric ipam release %s' \
                <= address %s is reserved for node %s; drop that first with 'fabric ipam release %s'
            address %s is reserved for token %s until %s; choose another \
                <= address %s is kept for token %s until %s; choose another
            address %s is reserved for token %s; revoke the token first \
                <= address %s is kept for token %s; revoke that first
            address %s is reserved for token %s; revoke the token to free it \
                <= address %s is kept for token %s; revoke the token to free it
            address %s is the network or broadcast address of its pool; choose another \
                <= address %s is the network's own; choose another
            address %s was recently released and cannot be reused until %s; choose another \
                <= address %s rests until %s since its last node left; choose another
            advertises %s <= offers %s
            after expanding groups, this policy lists %s nodes, tags and subnets, but the limit is %s; use tags for \
            large groups \
                <= with its groups put in, this policy names %s nodes, tags and networks; %s is the limit: use tags \
            for large groups
            agentless devices, such as phones, can connect only through a hub (a node that relays traffic); run \
            'fabric node hub %s' first \
                <= a gateway has to be a hub: fabric node hub %s
            already disabled <= off already
            already enabled <= on already
            already named %s <= its name was %s already
            an agentless device (a plain WireGuard client) cannot be an exit node; choose a node that runs the agent \
                <= an exit node needs an agent
            an operator name must be 1 to %s printable characters without spaces \
                <= an operator's name is 1 to %s printable characters without spaces
            another request changed the WireGuard server key that agentless devices connect to; retry this request \
                <= the gateways have another key by now; ask again
            another request changed the pre-shared keys (now at version %s); retry this request \
                <= the pre-shared keys are of generation %s by now; ask again
            cannot automatically release node %s from quarantine: the release time %s has not been reached or no \
            longer applies \
                <= node %s is in no quarantine that was to end by %s
            cannot fail over subnet %s to this node: it is not an approved standby router for that subnet \
                <= this node does not stand by for %s
            cannot import this WireGuard server: the cluster's existing WireGuard clients use a different server key \
            and would be disconnected; remove them first, or skip the import and use 'fabric device add' \
                <= the devices of this cluster know the gateways by another key than these do; remove them first, or \
            add these with 'fabric device add'
            cannot raise the cluster's feature level: it is already at or above the requested level \
                <= a cluster's level only grows; it has this one already
            cannot recover the cluster: its epoch (recovery counter) is %s and must increase by exactly 1, but the \
            request specifies %s \
                <= the cluster is in epoch %s, so the next is not %s
            cannot release address %s: it is neither reserved nor waiting to be reused; see 'fabric ipam list' \
                <= address %s is neither reserved nor at rest; see 'fabric ipam list'
            cannot release address %s: it is the gateway address in the configuration files of agentless WireGuard \
            clients \
                <= address %s is that of the gateways, and stands in the files of devices
            cannot rename the node: address %s is reserved for a future node named %s; release it first with 'fabric \
            ipam release %s' \
                <= address %s is reserved for the next node named %s; drop that first with 'fabric ipam release %s'
            cannot rotate the key of %s: it is an agentless device with a fixed configuration file; to replace the \
            key, remove the device and add it again \
                <= the key of device %s is in its file; for a new one remove the device and add it again
            cannot rotate the sealing key: manager %s has not registered the public key that it needs to receive the \
            new key; upgrade that manager, and it will register one \
                <= manager %s has told no key for it yet; it does once it runs this version
            cannot rotate the sealing key: the request must contain a re-encrypted copy of every current cluster \
            secret, and no other secrets \
                <= a rotation seals every secret of the cluster again, and no other
            cannot route agentless devices (plain WireGuard clients) through this node: it is not active, or is not \
            configured to accept their connections \
                <= this node is no gateway now
            cannot switch to the mesh topology: it lets all nodes see each other, but the access policy defines \
            tenants (isolated groups of nodes); remove the policy's 'tenant:' rules first \
                <= in a mesh the tenants would see each other; take their rules out of the access policy first
            cluster %s is already initialized; start it with 'fabric server run' \
                <= this log already holds cluster %s; start it with 'fabric server run'
            epoch %s, removed managers %s: %s <= epoch %s, dropped %s: %s
            group %s contains another group; list that group's members instead \
                <= group %s has a group in it; name its members instead
            group %s is not defined in this policy; write node:%s for a node, or tag:%s for a tag \
                <= there is no group %s in this policy; a node is written as node:%s, a tag as tag:%s
            hub role disabled <= is no hub
            hub role enabled <= is a hub
            invalid domain: expected a name such as fabric.internal, of at most 128 characters \
                <= a domain is written as fabric.internal, in at most 128 characters
            invalid group name '%s': use a-z, 0-9, _ and -, and start with a letter \
                <= '%s' is no name of a group; use a-z 0-9 _ and -, and begin with a letter
            name %s, role %s <= name %s, access %s
            new key for interface %s: %s <= new key on plane %s: %s
            no node named %s exists; see 'fabric node list' <= no node is named %s; see 'fabric node list'
            no policy: all traffic is allowed <= none: all is open
            node %s already uses port %s for tunnels to other nodes; choose a different port for agentless devices, or \
            change the node's --wireguard-port \
                <= %s uses port %s for the mesh; take a gateway that has another --wireguard-port, or give devices \
            another port
            node %s cannot be a hub because it advertises no endpoint \
                <= node %s offers no address at which others reach it; a hub needs one
            node %s does not advertise %s; it advertises %s <= node %s does not offer %s; it offers %s
            node %s has no key rotation in progress, but the request expected one in phase %s \
                <= node %s is not rotating its keys, not in %s
            node %s has not offered to be a hub; run 'fabric peer advertise-routes hub' on that node \
                <= node %s does not offer to forward for others; who runs that machine says 'fabric peer offer hub' \
            there
            node %s is a manager and renews its own certificate; run 'fabric server run' on that node instead \
                <= manager %s issues its own certificate; start it: fabric server run
            node %s is already quarantined: %s <= node %s is quarantined already: %s
            node %s is already rotating its keys <= node %s is rotating its keys already
            node %s is not an active manager; run the recovery on an active manager \
                <= node %s is no active manager; recover on one that is
            node %s is not pending approval <= node %s does not wait for approval
            node %s is pending approval and cannot be quarantined; remove it instead \
                <= node %s waits for approval and is in no configuration; to be rid of it, remove it
            node %s is pending approval, not quarantined; use 'fabric node approve' \
                <= node %s is not quarantined; it waits for approval: fabric node approve
            node %s is pending approval; approve it first <= node %s waits for approval; approve it first
            node %s is pending approval; approve it with 'fabric node approve' \
                <= node %s is waiting for approval; let it in with 'fabric node approve'
            node %s is quarantined, not pending approval; use 'fabric node release' \
                <= node %s does not wait for approval; it is quarantined: fabric node release
            node %s is quarantined; release it with 'fabric node release' \
                <= node %s is quarantined; let it in with 'fabric node release'
            node %s is the last hub, and the hub topology requires one; add another hub first \
                <= node %s is the last hub of a cluster that needs one; make another one first
            node %s not found; see 'fabric node list' <= no node %s; see 'fabric node list'
            on demand <= when asked for
            only a new CA key may include certificates, and it needs two: a cross-signed CA certificate and a \
            certificate for the netmap signing key \
                <= an authority, and nothing else, comes with two certificates more
            only an admin can admit managers, because managers hold the cluster's keys \
                <= only an admin lets managers in, since they have the keys of the cluster
            only an operator can choose the routes or addresses of a WireGuard client; omit them when you add the \
            client with a join token \
                <= a token admits a device alone; networks and addresses are an operator's choice
            operator %s already exists; choose another name, or revoke that operator first \
                <= there is an operator %s; choose another name, or revoke that one first
            operator %s not found; see 'fabric operator list' <= no operator %s; see 'fabric operator list'
            other nodes can relay traffic through this hub again <= spokes may use it again
            pending approval <= waits for approval
            permission denied: this credential is not allowed to perform this operation \
                <= this credential may not do that; use one that may
            published <= known
            quarantine expired <= its quarantine was over
            rejected %s times: %s <= refused %s times: %s
            renewed <= let in again
            retired the old key and revoked %s join tokens that depend on it <= retired, with %s tokens that rely on it
            rotation started <= rotation began
            route %s overlaps with route %s of node %s; if both lead to the same hosts, approve the new route with \
            --standby; otherwise renumber one of the subnets \
                <= %s overlaps with %s behind %s; if both lead to the same machines, approve it with --same-site, else \
            renumber one site
            skipped the cool-down until %s <= it would have rested until %s
            tags changed from %s to %s <= tags %s became %s
            the CA and the netmap signing key cannot be rotated at the same time; see 'fabric key list' \
                <= the authority certifies the key for configurations: while one of the two is rotated the other is \
            not; see 'fabric key list'
            the agent on this hub is not responding, so nodes relay their traffic through other hubs \
                <= its agent is silent, so spokes use other hubs
            the cluster has no gateway node for WireGuard clients to connect to; set one with 'fabric device gateways \
            NODE' \
                <= this cluster has no gateway; name one: fabric device gateways NODE
            the cluster has reached its limit of %s DNS records <= the cluster has %s records, its limit
            the cluster has reached its limit of %s address pools <= the cluster has %s address pools, its limit
            the cluster has reached its limit of %s agentless devices (plain WireGuard clients) \
                <= the cluster has %s devices, its limit
            the cluster has reached its limit of %s managers; remove one first \
                <= the cluster has %s managers, its limit; remove one first
            the cluster has reached its limit of %s nodes <= the cluster has %s nodes, its limit
            the cluster has reached its limit of %s operators; revoke one first \
                <= the cluster has %s operators, its limit; revoke one first
            the cluster has reached its limit of %s private domains (domains with their own DNS servers); see 'fabric \
            dns list' \
                <= the cluster has %s private domains, its limit; see 'fabric dns list'
            the cluster has reached its limit of %s reserved addresses \
                <= the cluster has %s reserved addresses, its limit
            the cluster has reached its limit of %s tokens; revoke unused tokens first \
                <= the cluster has %s tokens that can still admit nodes; revoke some first
            the cluster is at feature level (cluster protocol version) %s, but this manager supports only up to level \
            %s; install a newer version \
                <= the cluster is at level %s, and this manager's software knows no level above %s; install a newer \
            version
            the cluster is handling too many requests; retry in a minute \
                <= the cluster has too many requests to remember their answers; ask again in a minute
            the encrypted secret for deriving pre-shared keys must be 1 to %s bytes long <= a secret has 1 to %s bytes
            the hub topology requires a hub; make a reachable node a hub with 'fabric node hub' \
                <= no node could be a hub: one that the others can reach has to be told so, with 'fabric node hub'
            the key rotation of node %s is in phase %s, but the request expected phase %s \
                <= node %s is in phase %s, not in %s
            the key that encrypts the cluster's secrets was just rotated; retry the request \
                <= the sealing key was rotated in the meantime; ask again
            the key that encrypts the cluster's secrets was rotated to version %s by another request; retry this \
            request \
                <= the sealing key is of generation %s by now; ask again
            the list of routes contains a duplicate <= a network is named twice
            the name %s has the format of a node ID; choose another \
                <= the name %s reads like a node's id; choose another
            the name %s is reserved; choose another <= the name %s is the fabric's own; choose another
            the name %s is used by a DNS record; remove it first with 'fabric dns remove %s' \
                <= the name %s is a record of the cluster's; drop that first with 'fabric dns remove %s'
            the netmap signing key was rotated concurrently; retry the request \
                <= the key for configurations was rotated in the meantime; ask again
            the public and private parts of a signing key must each be 1 to %s bytes long <= a key has 1 to %s bytes
            the quarantine duration must be between 1 second and %s days \
                <= a quarantine that ends by itself lasts between 1 second and %s days
            the reason must be at most %s characters long <= a reason has at most %s characters
            the rotation from key %s is still in progress; see 'fabric key list', and finish it with 'fabric key \
            retire %s' \
                <= the rotation from key %s is not over; see 'fabric key list', and end it with 'fabric key retire %s'
            the set of managers changed during the rotation; retry the request \
                <= the managers are others by now than the key is for; ask again
            the tenant already exists <= it has its rule already
            the token in the request differs from the token used to authenticate <= a token admits only by itself
            the token's expiry time is in the past <= the token would have expired already
            this WireGuard key belongs to node %s; each node must generate its own keys \
                <= this WireGuard key belongs to node %s; every node makes keys of its own
            this WireGuard key is already in use; each interface needs its own key \
                <= this WireGuard key is in use; every plane gets a key of its own
            this is the public key of the cluster's WireGuard server; specify the public key of the client that you \
            are adding \
                <= this is the key of the gateways; give that of the device
            this manager has not yet compared its clock with a majority of managers; retry shortly \
                <= this manager has not compared its clock with those of a majority yet; ask again in a moment
            this manager was removed when the cluster was recovered from another manager; reason: %s \
                <= the cluster was recovered without it: %s
            this node is already a member of the cluster <= this node is a member already
            this operator ID already exists; generate a new credential \
                <= this operator id exists; make another credential
            this request ID was already used for a different request; use a new ID \
                <= this request id was used for another request; use a new one for a new request
            this request requires feature level (cluster protocol version) %s, but the cluster is at %s; upgrade the \
            software on these managers: %s \
                <= this needs cluster level %s, and the cluster is at level %s; upgrade the managers %s
            this request requires feature level (cluster protocol version) %s, but the cluster is still at %s; retry \
            shortly, once the leader has raised the level \
                <= this needs cluster level %s, and the cluster is at level %s; the leader raises it in a moment, ask \
            again
            this step of the signing key rotation is already done or out of order (active key version %s, oldest %s, \
            newest %s); see 'fabric key list' \
                <= key %s is used, %s is the oldest and %s the newest; see 'fabric key list'
            this token ID already exists; create a new token <= this token id exists; ask for a new one
            token %s has reached its usage limit of %s%s <= token %s has no uses left of %s%s
            token %s is for role %s, not %s%s <= token %s admits a node of role %s, not %s%s
            token %s is not valid until %s <= token %s is valid from %s
            token %s not found in this cluster; ask an operator for a new one \
                <= this cluster has no token %s; ask its operator for a new one
            token %s not found; see 'fabric token list' <= no token %s; see 'fabric token list'
            took over %s devices <= takes over %s devices
            """;

    /** Maps each current message template to its legacy wording. */
    static final Map<String, String> TEMPLATES = TreePMap.from(TABLE.lines()
            .map(line -> line.split(" +<= ", 2))
            .collect(Collectors.toMap(entry -> entry[0], entry -> entry[1])));

    private LegacyMessageTemplates() {}

    static String render(TemplatedMessage message) {
        return message.render(template -> TEMPLATES.getOrDefault(template, template));
    }
}
