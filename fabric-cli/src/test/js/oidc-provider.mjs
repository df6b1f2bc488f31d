// Runs oidc-provider for NodeOidcProviderSignInTest. Its defaults follow the specification strictly: profile claims and
// groups come only from the UserInfo endpoint, offline_access needs consent, and reusing a refresh token ends the session.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import { setTimeout } from "node:timers/promises";
import Provider from "oidc-provider";

const [issuer, port, redirectUris, tokenSeconds] = process.argv.slice(2);
const groups = { alice: ["network"], dave: ["network"], bob: ["developers"], erin: ["employees", "developers"], frank: ["employees", "developers"] };
const groupsOf = (name) => groups[name]?.filter((group) => !existsSync(`${name}.left.${group}`));
const client = {
  redirect_uris: redirectUris.split(","),
  grant_types: ["authorization_code", "refresh_token", "urn:ietf:params:oauth:grant-type:device_code"],
};

const provider = new Provider(issuer, {
  clients: [
    { ...client, client_id: "fabric", token_endpoint_auth_method: "none" },
    { ...client, client_id: "confidential", client_secret: process.env.CLIENT_SECRET },
  ],
  claims: { profile: ["preferred_username"], groups: ["groups"] },
  features: { deviceFlow: { enabled: true } },
  rotateRefreshToken: true,
  ttl: { AccessToken: Number(tokenSeconds), IdToken: Number(tokenSeconds) },
  findAccount: (context, name) => existsSync(`${name}.disabled`) ? undefined
    : { accountId: name, claims: () => ({ sub: name, preferred_username: name, groups: groupsOf(name) }) },
});

provider.use(async (context, next) => {
  await next();
  if (context.path === "/token" && existsSync("slow")) {
    rmSync("slow");
    await setTimeout(8000);
  }
});

createServer({ cert: readFileSync("server.pem"), key: readFileSync("server.key") }, provider.callback())
  .listen(port, "127.0.0.1", () => console.log(`Listening on ${issuer}`));
