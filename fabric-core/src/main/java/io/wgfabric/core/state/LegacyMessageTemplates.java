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
            %s is the cluster's address pool, not a subnet route; to let %s relay cluster traffic, run 'fabric node \
            hub %s' \
                <= %s is the fabric itself; to have %s forward there for others: fabric node hub %s
            %s overlaps the approved subnet route %s <= %s overlaps with %s, which is routed through a node
            'internet' cannot be the source of a rule, because the overlay network accepts no connections from the \
            internet \
                <= nothing comes into the fabric from the internet, so no rule opens it from there
            , approval required <= , its nodes wait for approval
            , pending approval <= , waits for approval
            , rotation finished <= , rotation over
            ; nodes released from quarantine too early: %s <= ; quarantines that had ended too early: %s
            API and Raft addresses are required for a manager and not allowed for a peer \
                <= a manager, and only a manager, says where its services are
            DNS record %s not found; see 'fabric dns list' <= no record is named %s; see 'fabric dns list'
            a cluster can have at most %s gateways (nodes that agentless devices, such as phones, connect to) \
                <= a cluster has at most %s gateways
            a device's lifetime must be between 1 second and %s days <= a device expires after 1 second to %s days
            a join token is required; create one with 'fabric token create' \
                <= a node joins with a token: fabric token create
            a manager token cannot require approval, because a manager receives the cluster's secrets when it joins; \
            use a single-use token with a short TTL instead \
                <= a manager has the cluster's secrets once it has joined, so there is no waiting for approval; give \
            its token one use and a short life instead
            a new CA key requires two certificates; other signing keys must have none \
                <= an authority, and nothing else, comes with two certificates more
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
            an encrypted WireGuard key must be 1 to %s bytes long <= a sealed key has 1 to %s bytes
            an offline grace period requires an ephemeral token and a value from %s seconds to %s days \
                <= a grace time is for ephemeral nodes, between %s seconds and %s days
            an operator credential with the same ID already exists; generate a new credential \
                <= this operator id exists; make another credential
            an operator name must be 1 to %s printable characters without spaces \
                <= an operator's name is 1 to %s printable characters without spaces
            another request changed the pre-shared keys (now at version %s); retry this request \
                <= the pre-shared keys are of generation %s by now; ask again
            another request changed the settings for agentless devices; retry this request \
                <= the gateways have another key by now; ask again
            cannot fail over subnet %s to this node: it is not an approved standby router for that subnet \
                <= this node does not stand by for %s
            cannot recover the cluster from epoch %s to %s: a recovery must increase the epoch by 1 \
                <= the cluster is in epoch %s, so the next is not %s
            cannot release address %s: agentless devices use it to reach the cluster \
                <= address %s is that of the gateways, and stands in the files of devices
            cannot release address %s: it is not reserved; see 'fabric ipam list' \
                <= address %s is neither reserved nor at rest; see 'fabric ipam list'
            cannot rename the node: address %s is reserved for a future node named %s; release it first with 'fabric \
            ipam release %s' \
                <= address %s is reserved for the next node named %s; drop that first with 'fabric ipam release %s'
            cannot reset the cluster time until the managers have compared their clocks; retry shortly \
                <= this manager has not compared its clock with those of a majority yet; ask again in a moment
            cannot rotate the key of %s: it is an agentless device with a fixed configuration file; to replace the \
            key, remove the device and add it again \
                <= the key of device %s is in its file; for a new one remove the device and add it again
            cannot rotate the sealing key until manager %s is upgraded \
                <= manager %s has told no key for it yet; it does once it runs this version
            cannot rotate the sealing key: the cluster's secrets do not match the request; retry \
                <= a rotation seals every secret of the cluster again, and no other
            choosing an agentless device's routes or addresses requires an operator credential, not a join token \
                <= a token admits a device alone; networks and addresses are an operator's choice
            cluster %s is already initialized; start it with 'fabric server run' \
                <= this log already holds cluster %s; start it with 'fabric server run'
            epoch %s, removed managers %s: %s <= epoch %s, dropped %s: %s
            group %s contains another group; list that group's members instead \
                <= group %s has a group in it; name its members instead
            group %s is not defined in this policy; write node:%s for a node, or tag:%s for a tag \
                <= there is no group %s in this policy; a node is written as node:%s, a tag as tag:%s
            hub role disabled <= is no hub
            hub role enabled <= is a hub
            importing a WireGuard server would disconnect the existing agentless devices; remove them first \
                <= the devices of this cluster know the gateways by another key than these do; remove them first, or \
            add these with 'fabric device add'
            invalid domain: expected a name such as fabric.internal, of at most 128 characters \
                <= a domain is written as fabric.internal, in at most 128 characters
            invalid group name '%s': use a-z, 0-9, _ and -, and start with a letter \
                <= '%s' is no name of a group; use a-z 0-9 _ and -, and begin with a letter
            manager %s renews its own certificate when it starts; start it with 'fabric server run' \
                <= manager %s issues its own certificate; start it: fabric server run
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
            node %s has no key rotation in progress; expected rotation phase %s \
                <= node %s is not rotating its keys, not in %s
            node %s has no quarantine that expired at %s <= node %s is in no quarantine that was to end by %s
            node %s has not offered to be a hub; run 'fabric peer advertise-routes hub' on that node \
                <= node %s does not offer to forward for others; who runs that machine says 'fabric peer offer hub' \
            there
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
            only an admin can admit managers, because managers hold the cluster's keys \
                <= only an admin lets managers in, since they have the keys of the cluster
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
            retired the previous signing key and revoked %s join tokens <= retired, with %s tokens that rely on it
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
            the cluster already uses the given public key; specify the device's own public key \
                <= this is the key of the gateways; give that of the device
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
            the cluster is handling too many requests; retry in a minute \
                <= the cluster has too many requests to remember their answers; ask again in a minute
            the cluster uses feature level %s, but this manager supports only level %s; install a newer version \
                <= the cluster is at level %s, and this manager's software knows no level above %s; install a newer \
            version
            the encrypted PSK secret must be 1 to %s bytes long <= a secret has 1 to %s bytes
            the hub-and-spoke topology needs at least one hub; choose one with 'fabric node hub' \
                <= no node could be a hub: one that the others can reach has to be told so, with 'fabric node hub'
            the key rotation of node %s is in phase %s, but the request expected phase %s \
                <= node %s is in phase %s, not in %s
            the key that encrypts the cluster's secrets was just rotated; retry the request \
                <= the sealing key was rotated in the meantime; ask again
            the key that encrypts the cluster's secrets was rotated to version %s by another request; retry this \
            request \
                <= the sealing key is of generation %s by now; ask again
            the list of routes contains a duplicate <= a network is named twice
            the mesh topology cannot isolate tenants; remove the 'tenant:' rules from the access policy first \
                <= in a mesh the tenants would see each other; take their rules out of the access policy first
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
            the request does not match the current signing key versions (active %s, oldest %s, newest %s); see 'fabric \
            key list' \
                <= key %s is used, %s is the oldest and %s the newest; see 'fabric key list'
            the requested feature level is already enabled in this cluster \
                <= a cluster's level only grows; it has this one already
            the rotation from key %s is still in progress; see 'fabric key list', and finish it with 'fabric key \
            retire %s' \
                <= the rotation from key %s is not over; see 'fabric key list', and end it with 'fabric key retire %s'
            the selected node is not an active gateway for agentless devices <= this node is no gateway now
            the set of managers changed during the rotation; retry the request \
                <= the managers are others by now than the key is for; ask again
            the tenant already exists <= it has its rule already
            the token in the request differs from the token used to authenticate <= a token admits only by itself
            the token's expiry time is in the past <= the token would have expired already
            this WireGuard key belongs to node %s; each node must generate its own keys \
                <= this WireGuard key belongs to node %s; every node makes keys of its own
            this WireGuard key is already in use; each interface needs its own key \
                <= this WireGuard key is in use; every plane gets a key of its own
            this manager was removed during disaster recovery of the cluster: %s \
                <= the cluster was recovered without it: %s
            this node is already a member of the cluster <= this node is a member already
            this request ID was already used for a different request; use a new ID \
                <= this request id was used for another request; use a new one for a new request
            this request needs feature level %s, but the cluster is still upgrading from level %s; retry shortly \
                <= this needs cluster level %s, and the cluster is at level %s; the leader raises it in a moment, ask \
            again
            this request requires feature level (cluster protocol version) %s, but the cluster is at %s; upgrade the \
            software on these managers: %s \
                <= this needs cluster level %s, and the cluster is at level %s; upgrade the managers %s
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
