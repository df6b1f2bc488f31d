// Stacked bar charts of values over time.
import { el, render, svg } from "./dom.js";

const BAR_WIDTH = 0.76;

/** The start of the selected interval of each chart, by title. It outlives the chart's elements. */
const selections = new Map();

const clockTime = (timestamp, timeStyle = "short") => new Date(timestamp).toLocaleTimeString([], { timeStyle, hourCycle: "h23" });

/** Returns a round number of at least the given value whose half is an integer. */
function axisMaximum(value) {
  const magnitude = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return [2, 4, 6, 8, 10].map((factor) => factor * magnitude).find((candidate) => candidate >= value);
}

/**
 * Creates a chart with one bar per interval. Pointing at a bar, or pressing the arrow keys, displays its values.
 * @param summary the headline, which is also the text alternative
 * @param series objects with a "label", a CSS class "tone", and a function "value" of an interval
 * @param format formats a value with its unit
 */
export function chart({ start, end, stepSeconds, intervals }, { title, summary, series, format = String }) {
  const slotOf = (timestamp) => Math.round((Date.parse(timestamp) - Date.parse(start)) / 1000 / stepSeconds);
  const heightOf = (interval, layers = series) => layers.reduce((sum, { value }) => sum + value(interval), 0);
  const tallest = Math.max(0, ...intervals.map((interval) => heightOf(interval)));
  const maximum = axisMaximum(tallest);
  const missingSlots = slotOf(intervals[0].start);
  const legend = el("ul", { class: "legend" });
  const bars = intervals.map((interval, index) => {
    const x = slotOf(interval.start);
    const bar = svg("g", {}, svg("rect", { class: "slot", x, width: 1, height: 1 }), ...series.map(({ tone, value }, layer) => value(interval) > 0 && svg("rect", {
      class: tone, x: x + (1 - BAR_WIDTH) / 2, width: BAR_WIDTH, y: 1 - heightOf(interval, series.slice(0, layer + 1)) / maximum, height: value(interval) / maximum,
    })));
    bar.addEventListener("pointerenter", () => select(index));
    return bar;
  });
  const plot = svg("svg", { viewBox: `0 0 ${slotOf(end)} 1`, preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${summary}`, tabindex: "0", "data-key": title },
    svg("rect", { class: "no-data", width: missingSlots, height: 1 }),
    svg("path", { d: [0, 0.5, 1].map((y) => `M0 ${y}H${slotOf(end)}`).join("") }), ...bars);
  let selected;

  function select(index) {
    const interval = intervals[index];
    selected = interval && index;
    selections.set(title, interval?.start);
    bars.forEach((bar, other) => bar.classList.toggle("selected", other === index));
    const item = (tone, ...text) => el("li", {}, el("span", { class: `swatch ${tone}` }), ...text);
    render(legend,
      ...series.map(({ label, tone, value }) => item(tone, label, interval && `: ${format(value(interval))}`)),
      interval ? el("li", {}, clockTime(interval.start, "medium")) : missingSlots > 0 && item("no-data", "No data"));
  }

  plot.addEventListener("mouseleave", () => select());
  plot.addEventListener("keydown", (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step) {
      legend.setAttribute("aria-live", "polite");
      select(Math.max(0, Math.min(intervals.length - 1, (selected ?? intervals.length) + step)));
    }
  });
  select(intervals.findIndex((interval) => interval.start === selections.get(title)));
  const axis = (name, labels) => el("div", { class: name, "aria-hidden": "true" }, ...labels.map((label) => el("span", {}, label)));
  return el("section", { class: "card chart" },
    el("h2", {}, title),
    el("p", {}, summary),
    el("div", { class: "plot" },
      axis("y-axis", [maximum, maximum / 2, 0].map((value) => (tallest > 0 || value === 0 ? format(value) : ""))),
      plot,
      axis("x-axis", [start, (Date.parse(start) + Date.parse(end)) / 2, end].map((time) => clockTime(time)))),
    legend);
}
