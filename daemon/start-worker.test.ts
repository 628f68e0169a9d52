import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { realRandom } from "../base/io/real.ts";
import { createRoot } from "../manager/ca/io/certificate.ts";
import { MemoryEngine } from "../worker/engine/memory.ts";
import { describe, tlsReader } from "./start-worker.ts";

test("a node says with what version it runs, as a label that docker shows and filters by", async () => {
  const manifest = readFileSync(new URL("../package.json", import.meta.url), "utf8");
  const { version } = JSON.parse(manifest) as { version: string }; // npm defines the shape of package.json.
  const { engineLabels } = await describe(new MemoryEngine());
  expect(engineLabels).toMatchObject({ "skein.version": version });
});

test("a root certificate is read once, until there is another", async () => {
  const [first, second] = [createRoot(0, realRandom).certificate, createRoot(0, realRandom).certificate];
  const read = tlsReader();
  const known = await read(first);
  expect(known.trustRoot).toBe(first);
  expect(await read(first)).toBe(known);
  expect((await read(second)).issuerPublicKey).not.toBe(known.issuerPublicKey);
});
