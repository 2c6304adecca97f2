// The resources of a stack as its construct tree.
/** @import { Resource, StackTab } from "../types.ts" */
import { useMemo, useState } from "preact/hooks";
import { headRow, name, outside, stackHref } from "./cells.js";
import { badge, html, shortType } from "./parts.js";
import { place, searched } from "./place.js";

/** @typedef {{ key: string, name: string, resource?: Resource, children: Map<string, Construct> }} Construct */

/** The path without the parts that the CDK adds for a construct's main resource or for a nested stack. @param {string} path */
const partsOf = (path) =>
  path
    .replace(/\.NestedStack\/[^/]+\.NestedStackResource$/, "")
    .replace(/(\/Default)?(\/Resource)?(\/Default)?$/, "")
    .split("/")
    .filter(Boolean);

/**
 * Returns how many parts of each path belong to the stack itself. By default a stack's name is these parts, joined by hyphens. For a custom
 * name they are the parts that all paths share.
 * @param {string[][]} paths
 * @param {string} stack
 */
function stackDepth(paths, stack) {
  let depth = 0;
  while (paths.length && paths.every((path) => path.length > depth + 1 && path[depth] === paths[0][depth])) {
    if (paths[0].slice(0, ++depth).join("-") === stack) break;
  }
  return depth;
}

/** A resource without a construct path is at the top, under its logical ID. @param {Resource[]} resources @param {string} stack */
export function constructTree(resources, stack) {
  const depth = stackDepth(
    resources.flatMap((r) => (r.path ? [partsOf(r.path)] : [])),
    stack,
  );
  /** @type {Construct} */
  const root = { key: "", name: "", children: new Map() };
  /** @param {Construct} parent @param {string} name */
  function child(parent, name) {
    /** @type {Construct} */
    const node = parent.children.get(name) ?? { key: `${parent.key}/${name}`, name, children: new Map() };
    parent.children.set(name, node);
    return node;
  }
  for (const resource of resources) {
    let node = partsOf(resource.path ?? "")
      .slice(depth)
      .reduce(child, root);
    while (node === root || node.resource) node = child(node, resource.logicalId);
    node.resource = resource;
  }
  return root;
}

/** @param {StackTab} props */
export function Resources({ page: { details, links, drifted, row }, stack }) {
  const [folded, setFolded] = useState(new Set());
  const resources = details?.resources;
  const root = useMemo(() => constructTree(resources ?? [], stack.name), [resources]);
  const matches = searched();
  const drift = new Map(drifted?.filter((d) => d.stack === stack.name).map((d) => [d.logicalId, d.status]));
  /** @param {Resource} r */
  function statusOf(r) {
    if (row.last?.failure?.logicalId === r.logicalId) return "failed";
    if (drifted?.some((d) => `${d.stack}~`.startsWith(`${stack.name}~${r.logicalId}~`))) return "drifted";
    return drift.get(r.logicalId) ?? (r.unfinished ? "unfinished" : "deployed");
  }
  /** @param {Construct} node @param {boolean} open */
  function toggle({ key, name }, open) {
    const change = () => setFolded(new Set(open ? [...folded, key] : [...folded].filter((other) => other !== key)));
    return html`<button class="toggle" aria-label=${name} aria-expanded=${open} disabled=${Boolean(place.value.q)} onClick=${change} />`;
  }
  /** @param {Resource} r */
  function identifier(r) {
    if (r.type === "AWS::CloudFormation::Stack")
      return html`<a href=${stackHref({ ...stack, name: `${stack.name}~${r.logicalId}` })}>Open the nested stack</a>`;
    const id = r.physicalId && html`<code class="name" title=${r.physicalId}>${r.physicalId}</code>`;
    return outside(links?.[r.logicalId], id) ?? id;
  }
  /** A search also keeps the ancestors of each match. @param {Construct} parent @param {number} level @returns {unknown[]} */
  function rows(parent, level) {
    return [...parent.children.values()]
      .sort((a, b) => a.name.localeCompare(b.name))
      .flatMap((node) => {
        const { key, resource: r } = node;
        const below = rows(node, level + 1);
        if (!below.length && !(r && matches(key, r.logicalId, r.type, r.physicalId, statusOf(r)))) return [];
        const open = Boolean(place.value.q) || !folded.has(key);
        const line = html`<tr key=${key} style=${{ "--level": `${level}` }}>
          <th scope="row">${below.length ? toggle(node, open) : html`<span class="toggle" />`}${name(node.name)}</th>
          <td>${name(shortType(r?.type))}</td><td>${r && badge(statusOf(r))}</td>
          <td>${r && html`<code class="name" title=${r.logicalId}>${r.logicalId}</code>`}</td><td>${r && identifier(r)}</td></tr>`;
        return open ? [line, ...below] : [line];
      });
  }
  const lines = rows(root, 0);
  if (!lines.length) return html`<p class="empty">${resources ? "No resource matches." : "No resource is known."}</p>`;
  return html`<table class="tree" aria-label="Resources">${headRow(["Construct", "Type", "Status", "Logical ID", "Physical ID"])}<tbody>${lines}</tbody></table>`;
}
