// Metrics view: charts of the history that this manager keeps in memory.
import { get } from "./api.js";
import { chart } from "./chart.js";
import { count, el, formatBytes, relativeTime, render, select } from "./dom.js";

export const title = "Metrics";
export const description = "Recent activity, as seen by the manager that serves this page.";

const RANGES = [["15", "Last 15 minutes"], ["60", "Last hour"], ["360", "Last 6 hours"], ["1440", "Last 24 hours"]];

const formatMillis = (millis) => (millis < 1000 ? `${Number(millis.toPrecision(3))} ms` : `${Number((millis / 1000).toPrecision(3))} s`);

function charts({ intervals }, cluster) {
  const total = (name) => intervals.reduce((sum, { activity }) => sum + activity[name], 0);
  const counter = (label, tone, name) => ({ label, tone, value: ({ activity }) => activity[name] });
  const timer = (noun, events, micros) => ({
    summary: total(events) === 0 ? `No ${noun}s` : `${formatMillis(total(micros) / 1000 / total(events))} mean of ${count(total(events), noun)}`,
    series: [{ label: "Mean", tone: "accent", value: ({ activity }) => (activity[events] === 0 ? 0 : activity[micros] / 1000 / activity[events]) }],
    format: formatMillis,
  });
  return [
    {
      title: "Node availability",
      summary: `${cluster.nodes.online} of ${cluster.nodes.total} online`,
      series: [{ label: "Online", tone: "online", value: ({ online }) => online }, { label: "Offline", tone: "offline", value: ({ offline }) => offline }],
    },
    {
      title: "Joins and departures",
      summary: `${count(total("joins"), "join")}, ${count(total("departures"), "departure")}`,
      series: [counter("Joins", "accent", "joins"), counter("Departures", "suspect", "departures")],
    },
    { title: "Key rotation duration", ...timer("rotation", "rotations", "rotationMicros") },
    { title: "Write latency", ...timer("write", "commits", "commitMicros") },
    { title: "Relayed traffic", summary: formatBytes(total("relayedBytes")), series: [counter("Forwarded", "accent", "relayedBytes")], format: formatBytes },
    { title: "Rejected API requests", summary: count(total("rejectedRequests"), "request"), series: [counter("Rejected", "offline", "rejectedRequests")] },
  ];
}

export function mount(container, context) {
  const range = select("minutes", RANGES, context.params.get("minutes"));
  range.setAttribute("aria-label", "Time range");
  range.addEventListener("change", () => {
    context.setParams({ minutes: range.value });
    context.refresh();
  });
  context.toolbar.append(range);
  return {
    async update(cluster) {
      const history = await get(`/v1/metrics/history?minutes=${range.value}`);
      render(container,
        el("div", { class: "columns" }, ...charts(history, cluster).map((definition) => chart(history, definition))),
        el("p", { class: "soft" }, `The history of ${cluster.manager.name} began `, relativeTime(history.since), " and is lost when it restarts. For alerts and longer periods, scrape ",
          el("a", { href: "/metrics" }, "/metrics"), " with Prometheus."));
    },
  };
}
