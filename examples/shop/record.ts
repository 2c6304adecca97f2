// Synthesizes every variant of the shop that has up to two edits, with strong and with weak references, and writes them into one file.
// `make record-shop` runs it.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { App } from "aws-cdk-lib";
import { edits, shop, type Variant } from "./app";

/** Numbering gives equal values the same index in a list. */
class Numbering<T> {
  readonly list: T[] = [];
  private readonly known = new Map<string, number>();

  of(value: T): number {
    const key = JSON.stringify(value);
    const index = this.known.get(key) ?? this.list.push(value) - 1;
    this.known.set(key, index);
    return index;
  }
}

// The variants share most of their text. So an assembly is stored as the indexes of its files, and a file as the indexes of its pieces.
const pieces = new Numbering<string>();
const files = new Numbering<number[]>();

function record(references: string, variant: Variant): Record<string, number> {
  const outdir = mkdtempSync(join(tmpdir(), "shop-"));
  const context = {
    ...require("aws-cdk-lib/recommended-feature-flags.json"),
    "@aws-cdk/core:defaultCrossStackReferences": references,
    "aws:cdk:enable-path-metadata": true,
    "aws:cdk:enable-asset-metadata": true,
  };
  const app = new App({ outdir, context, stackTraces: false, treeMetadata: false, autoSynth: false });
  shop(app, variant);
  app.synth();
  const assembly: Record<string, number> = {};
  for (const name of readdirSync(outdir).sort()) {
    if (name === "manifest.json" || /\.(template|assets)\.json$/.test(name)) {
      const document = JSON.parse(readFileSync(join(outdir, name), "utf8"));
      // These describe the CDK's feature flags, and name the files of construct metadata. No deploy needs them.
      delete document.artifacts?.["aws-cdk-lib/feature-flag-report"];
      const text = JSON.stringify(document, (key, value) => (key === "additionalMetadataFile" ? undefined : value), 1);
      assembly[name] = files.of(text.split(/\n(?= {2}")/).map((piece) => pieces.of(piece.replace(/\n */g, ""))));
    }
  }
  rmSync(outdir, { recursive: true });
  return assembly;
}

const single = Object.entries(edits).flatMap(([thing, list]) => list.map((edit) => [thing, edit]));
const double = single.flatMap((first) => single.filter((second) => first[0] < second[0]).map((second) => [first, second]));
const variants: Variant[] = [[], ...single.map((edit) => [edit]), ...double].map((list) => Object.fromEntries(list));
const assemblies = ["strong", "weak"].flatMap((references) =>
  variants.map((variant) => ({ references, edits: variant, files: record(references, variant) })),
);
writeFileSync(process.argv[2], gzipSync(JSON.stringify({ assemblies, files: files.list, pieces: pieces.list }), { level: 9 }));
