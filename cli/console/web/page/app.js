// The layout around all pages, and the sign-in.
import { signal } from "@preact/signals";
import { render } from "preact";
import { about, ask, useWatch } from "./api.js";
import { Home } from "./home.js";
import { accountsShown, freshness, html, joined } from "./parts.js";
import { adjust, place } from "./place.js";

/** Exchanges the link's token for a session key. A used link still works in a browser that already has a key. */
async function enter() {
  const { token } = place.value;
  if (!token) return;
  adjust({ token: undefined });
  /** @type {{ key?: string }} */
  const { key } = await ask("session", { token }).catch(() => ({}));
  if (key) localStorage.setItem("key", key);
}

const otherPages = signal(/** @type {(() => unknown) | undefined} */ (undefined));

function page() {
  const { run, rollout, list, stack } = place.value;
  if (!run && !rollout && !list && !stack) return html`<${Home} />`;
  if (otherPages.value) return otherPages.value();
  const failed = () => freshness({ problem: "The page can't be loaded. Check that `slipway console` is running, and reload." });
  import("./pages.js").then(
    (pages) => (otherPages.value = pages.page),
    () => (otherPages.value = failed),
  );
  return null;
}

function Accounts() {
  const all = accountsShown.value;
  const text = all.length > 3 ? `${all.slice(0, 2).join(", ")} and ${all.length - 2} more` : all.join(", ");
  return all.length > 0 && html`<span title=${all.join(", ")}>account${all.length > 1 && "s"} ${text}</span>`;
}

async function introduce() {
  about.value = await ask("about");
  return { value: about.value, over: true };
}

function App() {
  const known = useWatch(introduce, 1, []);
  const plane = known.value;
  const { run, rollout, list } = place.value;
  const section = run ? "runs" : rollout ? "rollouts" : list;
  return html`<header>
      <b><img src="icon.svg" alt="" width="22" height="22" />Slipway</b>
      <nav><a href="#" aria-current=${!section}>Stacks</a><a href="#list=runs" aria-current=${section === "runs"}>Runs</a><a href="#list=rollouts" aria-current=${section === "rollouts"}>Rollouts</a></nav>
      <${Accounts} />${plane && html`<span>${joined(" · ", plane.place, plane.actions ? "actions allowed" : "read-only")}</span>`}
    </header>
    <main>${plane ? page() : freshness(known)}</main>`;
}

addEventListener("keydown", (e) => {
  if ((e.target instanceof HTMLInputElement && e.target.type !== "checkbox") || e.ctrlKey || e.metaKey) return;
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
