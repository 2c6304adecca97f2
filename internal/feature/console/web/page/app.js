// The frame around all pages, and the way in.
import { render } from "preact";
import { about, ask, useWatch } from "./api.js";
import { RolloutList, RunList } from "./lists.js";
import { freshness, html, joined } from "./parts.js";
import { adjust, place } from "./place.js";
import { RolloutPage } from "./rollout.js";
import { RunPage } from "./run.js";

/** Trades the link's token for a key. A browser that has one already does not mind a link that is spent. */
async function enter() {
  const { token } = place.value;
  if (!token) return;
  adjust({ token: undefined });
  /** @type {{ key?: string }} */
  const { key } = await ask("session", { token }).catch(() => ({}));
  if (key) localStorage.setItem("key", key);
}

function page() {
  const { run, rollout, list } = place.value;
  if (run) return html`<${RunPage} key=${run} id=${run} />`;
  if (rollout) return html`<${RolloutPage} key=${rollout} id=${rollout} />`;
  return html`<${list === "rollouts" ? RolloutList : RunList} />`;
}

async function introduce() {
  about.value = await ask("about");
  return { value: about.value, over: true };
}

function App() {
  const known = useWatch(introduce, 1, []);
  const plane = known.value;
  const rollouts = Boolean(place.value.rollout || place.value.list);
  return html`<header>
      <b><img src="icon.svg" alt="" width="22" height="22" />Slipway</b>
      <nav><a href="#" aria-current=${!rollouts}>Runs</a><a href="#list=rollouts" aria-current=${rollouts}>Rollouts</a></nav>
      ${plane && html`<span>${joined(" · ", plane.place, plane.account, plane.region, plane.actions ? "actions allowed" : "read-only")}</span>`}
    </header>
    <main>${plane ? page() : freshness(known)}</main>`;
}

addEventListener("keydown", (e) => {
  if (e.target instanceof HTMLInputElement || e.ctrlKey || e.metaKey) return;
  if (e.key === "Escape") adjust({ selected: undefined });
  if (e.key === "/") {
    e.preventDefault();
    document.getElementById("search")?.focus();
  }
});
// A new link in an open tab may be that of another console on the same port.
addEventListener("hashchange", () => place.value.token && location.reload());

await enter();
render(html`<${App} />`, document.body);
