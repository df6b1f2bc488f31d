"""Calls every read operation that needs no argument, so that the generated models parse each real response.

Usage: API_CREDENTIAL=... python read_all.py URL CA_FILE
"""

import os
import re
import sys

import wgfabric

url, ca_file = sys.argv[1:]
client = wgfabric.ApiClient(
    wgfabric.Configuration(host=url, ssl_ca_cert=ca_file, access_token=os.environ["API_CREDENTIAL"])
)
paths = wgfabric.ClusterApi(client).get_api_specification()["paths"]
for operation in (path["get"] for path in paths.values() if "get" in path):
    (tag,) = operation["tags"]
    # These operations need the credential of a node or of a user, not that of an operator.
    if tag not in ("Agent", "Account") and not any(parameter["required"] for parameter in operation.get("parameters", [])):
        method = re.sub("(?=[A-Z])", "_", operation["operationId"]).lower()
        result = getattr(getattr(wgfabric, tag + "Api")(client), method)()
        assert result is not None, method
        print(f"{method} returned {type(result).__name__}")
