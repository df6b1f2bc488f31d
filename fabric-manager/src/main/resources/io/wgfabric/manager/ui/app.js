// The page: who is signed in, which view is open, and when it is asked for again.
import { get, redeem, signOut } from "./api.js";
import { button, el, moment, tick } from "./dom.js";
import { tell } from "./dialog.js";
import { signin } from "./signin.js";
import * as trouble from "./trouble.js";
import * as overview from "./overview.js";
import * as nodes from "./nodes.js";
import * as devices from "./devices.js";
import * as mesh from "./mesh.js";
import * as tokens from "./tokens.js";
import * as addresses from "./addresses.js";
import * as access from "./access.js";
import * as routes from "./routes.js";
import * as names from "./names.js";
import * as operators from "./operators.js";
import * as settings from "./settings.js";
import * as audit from "./audit.js";
import * as metrics from "./metrics.js";

const VIEWS = { overview, nodes, devices, mesh, routes, names, access, tokens, addresses, operators, settings, audit, metrics };

/** The pause between two questions whether anything has changed. */
const ASK_MILLIS = 3_000;

/** After this many questions a view is fetched again though nothing was decided: heartbeats decide nothing. */
const HEARTBEATS_AFTER = 3;

const main = document.getElementById("main");
const nav = document.getElementById("views");
const state = document.getElementById("state");
const alarm = document.getElementById("alarm");
const who = document.getElementById("who");

let provider;
let session = null;
let open = null;
let timer;
let busy = false;
let known = "";
let unchanged = 0;
let lostAt = null;

function signedIn(opened) {
  session = opened;
  who.replaceChildren(`${session.name} (${session.access})`, button("Sign out", "sign-out", leave));
  nav.replaceChildren(...Object.entries(VIEWS).map(([name, view]) => el("a", { href: `#${name}` }, view.title)));
  nav.hidden = false;
  go();
}

function signedOut(why) {
  clearTimeout(timer);
  session = null;
  open = null;
  known = "";
  main.removeAttribute("aria-busy");
  nav.hidden = true;
  who.replaceChildren();
  state.textContent = "";
  alarm.replaceChildren();
  signin(main, why, provider, signedIn);
}

async function leave() {
  try {
    await signOut();
    signedOut("");
  } catch (refusal) {
    tell(refusal.message, true);
  }
}

function go() {
  const [asked, query] = location.hash.slice(1).split("?");
  const name = Object.hasOwn(VIEWS, asked) ? asked : "overview";
  for (const link of nav.children) {
    if (link.getAttribute("href") === `#${name}`) {
      link.setAttribute("aria-current", "page");
    } else {
      link.removeAttribute("aria-current");
    }
  }
  const view = VIEWS[name];
  document.title = `${view.title} – WireGuard Fabric`;
  const place = el("div", {});
  const tools = el("div", { class: "tools" });
  main.replaceChildren(el("div", { class: "title" }, el("h1", {}, view.title), tools), el("p", { class: "loading" }, "Loading…"), place);
  main.setAttribute("aria-busy", "true");
  open = view.open(place, {
    mayAct: session.access !== "viewer",
    isAdmin: session.access === "admin",
    find: new URLSearchParams(query).get("find") ?? "",
    tools,
    refresh: () => refresh(true),
  });
  refresh(true);
}

/** Looks at the cluster, and asks for the view that is open if something has changed. */
async function refresh(force) {
  clearTimeout(timer);
  if (session === null || (busy && !force)) {
    return;
  }
  busy = true;
  const shown = open;
  try {
    const now = await get("/v1/status");
    const mark = JSON.stringify([now.revision, now.epoch, now.nodes, now.leader, now.managers]);
    unchanged = mark === known ? unchanged + 1 : 0;
    if (force || unchanged % HEARTBEATS_AFTER === 0) {
      const isOpen = () => shown === open && session !== null;
      await shown.update(now, isOpen);
      if (isOpen()) {
        main.removeAttribute("aria-busy");
      }
    }
    if (mark !== known) {
      await trouble.announce(alarm, now);
    }
    known = mark;
    lostAt = null;
    state.replaceChildren(now.stale ? "No majority confirms this: it may be out of date" : `Live · revision ${now.revision}`);
  } catch (refusal) {
    if (refusal.status === 401) {
      signedOut(`You are signed out: ${refusal.message.split(";")[0]}.`);
    } else {
      lostAt ??= new Date().toISOString();
      state.replaceChildren(el("strong", { class: "offline" }, "Not live, lost ", moment(lostAt), `: ${refusal.message}`));
    }
  } finally {
    busy = false;
    clearTimeout(timer);
    // Nobody looks at a tab that is hidden.
    if (session !== null && !document.hidden) {
      timer = setTimeout(() => refresh(false), ASK_MILLIS);
    }
  }
}

addEventListener("hashchange", () => {
  if (session !== null && location.hash !== "#main") {
    go();
    main.focus();
  }
});
document.addEventListener("visibilitychange", () => document.hidden || refresh(true));
setInterval(tick, 1_000);

async function begin() {
  // A link has its secret behind the "#"; the identity provider answers behind the "?".
  const given = new URLSearchParams(location.search === "" ? location.hash.slice(1) : location.search);
  if (["join", "code", "error"].some((name) => given.has(name))) {
    history.replaceState(null, "", location.pathname);
  }
  if (given.has("join")) {
    devices.join(main, given.get("join"));
    return;
  }
  try {
    const offer = await get("/v1/sign-in");
    provider = offer.provider;
    const opened = given.has("code") ? await redeem(given.get("code"), given.get("state") ?? undefined) : offer.session;
    if (opened) {
      signedIn(opened);
    } else {
      signedOut(given.has("error") ? "The identity provider did not sign you in." : "");
    }
  } catch (refusal) {
    signedOut(refusal.message);
  }
}

await begin();
