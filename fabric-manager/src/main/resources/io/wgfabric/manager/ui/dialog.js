// Confirmation dialogs and toast notifications.
import { el } from "./dom.js";

const MESSAGE_MILLIS = 8_000;
let dismissTimer;

export function notify(text, isError = false) {
  const container = document.getElementById("messages");
  container.className = isError ? "wrong" : "";
  container.textContent = text;
  clearTimeout(dismissTimer);
  dismissTimer = setTimeout(() => container.replaceChildren(), MESSAGE_MILLIS);
}

/**
 * Opens a modal confirmation dialog.
 * @param inputs form controls; their names are the keys of the result
 * @returns the form values, or null if the user cancels
 */
export function confirmDialog(title, text, confirmLabel, inputs = [], danger = false) {
  const dialog = document.getElementById("dialog");
  const form = el("form", { method: "dialog" },
    ...inputs,
    el("div", { class: "row" },
      el("button", { type: "button", on: () => dialog.close("") }, "Cancel"),
      el("button", { type: "submit", class: danger ? "danger" : "main" }, confirmLabel)));
  dialog.replaceChildren(el("h2", { id: "dialog-title" }, title), el("p", {}, text), form);
  dialog.returnValue = "";
  return new Promise((resolve) => {
    // The Content Security Policy forbids native form submission, so the values are read from the form here.
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      dialog.close("done");
    });
    dialog.addEventListener("close", () =>
      resolve(dialog.returnValue === "done" ? Object.fromEntries(new FormData(form)) : null), { once: true });
    dialog.showModal();
  });
}

/** Shows content in a modal dialog, and removes it from the DOM when the dialog closes. */
export function showDialog(title, renderContent) {
  const dialog = document.getElementById("dialog");
  const container = el("div", {});
  dialog.replaceChildren(el("h2", { id: "dialog-title" }, title), container);
  dialog.addEventListener("close", () => container.replaceChildren(), { once: true });
  dialog.showModal();
  renderContent(container, () => dialog.close());
}

/** Runs an action and notifies the user of the outcome. Returns undefined if it fails. */
export async function runAction(action, successMessage) {
  document.body.classList.add("busy");
  try {
    const result = await action();
    notify(successMessage);
    return result;
  } catch (error) {
    notify(error.message, true);
    return undefined;
  } finally {
    document.body.classList.remove("busy");
  }
}
