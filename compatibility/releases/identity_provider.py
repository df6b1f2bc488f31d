"""An OpenID Connect provider on loopback that signs in the user "carol" at once. Usage: PORT RSA_KEY_FILE"""

import base64
import json
import subprocess
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

PORT, KEY = int(sys.argv[1]), sys.argv[2]
ISSUER = f"http://127.0.0.1:{PORT}"


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def jwt(**claims):
    now = int(time.time())
    parts = [{"alg": "RS256", "kid": "1"}, {"iss": ISSUER, "iat": now, "auth_time": now, "exp": now + 600, **claims}]
    signed = ".".join(encode(json.dumps(part).encode()) for part in parts)
    return signed + "." + encode(subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", KEY], input=signed.encode()))


def respond(path):
    user = {"sub": "1", "preferred_username": "carol", "groups": ["staff"]}
    match path:
        case "/keys":
            modulus = subprocess.check_output(["openssl", "rsa", "-in", KEY, "-noout", "-modulus"], text=True)
            return {"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": encode(bytes.fromhex(modulus.split("=")[1]))}]}
        case "/device_authorization":
            return {"device_code": "d", "user_code": "ABCD", "verification_uri": ISSUER, "interval": 1, "expires_in": 600}
        case "/token":
            return {"access_token": "a", "token_type": "Bearer", "refresh_token": "r", "id_token": jwt(aud="fabric", **user)}
        case "/userinfo":
            return user
        case "/workload":
            return {"jwt": jwt(aud="ci", sub="repo:acme/shop:main")}
    endpoints = {f"{name}_endpoint": f"{ISSUER}/{name}" for name in ["authorization", "token", "userinfo", "device_authorization"]}
    return {"issuer": ISSUER, "jwks_uri": ISSUER + "/keys", "subject_types_supported": ["public"], **endpoints}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(respond(self.path)).encode())

    do_POST = do_GET


HTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
