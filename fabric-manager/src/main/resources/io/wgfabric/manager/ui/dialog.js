// Asks before something is changed, and shows messages about the result.
import { el } from "./dom.js";

const MESSAGE_MILLIS = 8_000;
let fading;

export function tell(text, wrong = false) {
  const place = document.getElementById("messages");
  place.className = wrong ? "wrong" : "";
  place.textContent = text;
  clearTimeout(fading);
  fading = setTimeout(() => place.replaceChildren(), MESSAGE_MILLIS);
}

/**
 * Asks before something is done.
 * @param inputs elements of the form, each with the name that its answer has in the result
 * @returns the answers, or null if it shall not be done
 */
export function ask(title, text, action, inputs = [], danger = false) {
  const dialog = document.getElementById("dialog");
  const form = el("form", { method: "dialog" },
    ...inputs,
    el("div", { class: "row" },
      el("button", { type: "button", on: () => dialog.close("") }, "Cancel"),
      el("button", { type: "submit", class: danger ? "danger" : "main" }, action)));
  dialog.replaceChildren(el("h2", { id: "dialog-title" }, title), el("p", {}, text), form);
  dialog.returnValue = "";
  return new Promise((resolve) => {
    // The form is sent nowhere: the page's policy forbids that, so what was put in is taken from it here.
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      dialog.close("done");
    });
    dialog.addEventListener("close", () =>
      resolve(dialog.returnValue === "done" ? Object.fromEntries(new FormData(form)) : null), { once: true });
    dialog.showModal();
  });
}

/** Shows a result until it is closed; then nothing of it stays in the page. */
export function present(title, fill) {
  const dialog = document.getElementById("dialog");
  const place = el("div", {});
  dialog.replaceChildren(el("h2", { id: "dialog-title" }, title), place);
  dialog.addEventListener("close", () => place.replaceChildren(), { once: true });
  dialog.showModal();
  fill(place, () => dialog.close());
}

/** Runs an action, and shows a message about how it went. */
export async function attempt(action, done) {
  document.body.classList.add("busy");
  try {
    const result = await action();
    tell(done);
    return result;
  } catch (refusal) {
    tell(refusal.message, true);
    return undefined;
  } finally {
    document.body.classList.remove("busy");
  }
}
