// Metrics view: a summary of this manager's /metrics. Use Prometheus and a dashboard for the full set.
import { getText } from "./api.js";
import { el, render, summaryCards, table } from "./dom.js";

export const title = "Metrics";

/** Parses the Prometheus text format into samples with a name, labels and a value. */
function parse(body) {
  return body.split("\n").map((line) => /^(\w+)(?:\{(.*)\})? (\S+)/.exec(line)).filter((match) => match !== null)
    .map(([, name, labels, value]) => ({ name, labels: new Map([...(labels ?? "").matchAll(/(\w+)="([^"]*)"/g)].map((m) => [m[1], m[2]])), value: Number(value) }));
}

export function mount(container) {
  return {
    async update() {
      const samples = parse(await getText("/metrics"));
      const samplesOf = (name) => samples.filter((sample) => sample.name === name);
      const total = (name) => {
        const matches = samplesOf(name);
        return matches.length === 0 ? "–" : String(matches.reduce((sum, sample) => sum + sample.value, 0));
      };
      const routes = new Map();
      for (const suffix of ["count", "sum"]) {
        for (const sample of samplesOf(`fabric_http_requests_seconds_${suffix}`)) {
          const route = `${sample.labels.get("method")} ${sample.labels.get("route")}`;
          const totals = routes.get(route) ?? { count: 0, sum: 0 };
          totals[suffix] += sample.value;
          routes.set(route, totals);
        }
      }
      const busiest = [...routes].filter(([route]) => !route.includes(" /ui/")).sort((a, b) => b[1].count - a[1].count).slice(0, 12);
      render(container,
        summaryCards([
          ["Watch streams", total("fabric_watch_streams")],
          ["Joins", total("fabric_joins_total")],
          ["Raft term", total("fabric_raft_term")],
          ["Commit index", total("fabric_raft_commit_index")],
          ["Applied index", total("fabric_raft_applied_index")],
          ["Connected voters", total("fabric_raft_voters_connected")],
          ["Dropped connections", total("fabric_connections_dropped_total")],
          ["Drift events", total("fabric_netmap_drifts_total")],
        ]),
        el("h2", {}, "Requests"),
        table("Busiest API routes since this manager started", ["Route", "Requests", "Mean latency"],
          busiest.map(([route, { count, sum }]) => [route, String(count), `${((1000 * sum) / count).toFixed(1)} ms`]), "No requests yet."),
        el("h2", {}, "Rejected requests"),
        table("Requests rejected by this manager, by reason", ["Reason", "Count"],
          samplesOf("fabric_http_rejections_total").map((sample) => [sample.labels.get("reason"), String(sample.value)]), "No rejected requests."));
    },
  };
}
