"""Calls a manager with a generated client. Usage: API_CREDENTIAL=... python example.py URL CA_FILE"""

import math
import os
import sys
import uuid

import wgfabric

url, ca_file = sys.argv[1:]
client = wgfabric.ApiClient(
    wgfabric.Configuration(host=url, ssl_ca_cert=ca_file, access_token=os.environ["API_CREDENTIAL"])
)
nodes = wgfabric.NodesApi(client)
tokens = wgfabric.TokensApi(client)

for node in nodes.list_nodes().items:
    print(f"node {node.name} has role {node.role.value}")
for pool in wgfabric.IPAMApi(client).list_pools().items:
    print(f"pool {pool.pool} has about 2^{math.log2(pool.size):.0f} addresses")

request = wgfabric.CreateTokenRequest(role=wgfabric.NodeRole.NODE_ROLE_PEER, ttl_seconds=600)
key = str(uuid.uuid4())
token = tokens.create_token(request, idempotency_key=key)
print(f"token is {token.state.value} for {(token.expires - token.created).total_seconds() / 60:.0f} minutes")
retry = tokens.create_token(request, idempotency_key=key)
print("retry returned the same token:", str(retry.id == token.id).lower())
print("token is", tokens.revoke_token(token.id).state.value)

rule = wgfabric.AccessRule(var_from=["tag:web"], to=["tag:db"])
impact = wgfabric.PolicyApi(client).test_policy(wgfabric.AccessPolicy(rules=[rule]))
print(f"policy has {impact.rules} rule")

try:
    nodes.quarantine_node("no-such-node", wgfabric.QuarantineRequest(reason="lost laptop"))
except wgfabric.ApiException as error:
    print("error", error.data.status, error.data.type.value)
