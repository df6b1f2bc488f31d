// Copy buttons.
import { notify } from "./dialog.js";
import { breakable, el, iconButton, mono } from "./dom.js";

export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    notify("Copied to clipboard");
  } catch {
    notify("Cannot access the clipboard. Select the text and copy it manually.", true);
  }
}

/** Displays an address, key or ID with a button that copies it. */
export const copyable = (text) => el("span", { class: "copyable" }, mono(breakable(text)), iconButton("copy", `Copy ${text}`, `copy ${text}`, () => copy(text)));

export const copyableList = (texts) => el("span", {}, ...texts.map(copyable));
