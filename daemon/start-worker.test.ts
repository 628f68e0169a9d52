import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { realRandom } from "../base/io/real.ts";
import { createRoot } from "../manager/ca/io/certificate.ts";
import { MemoryEngine } from "../worker/engine/test/memory.ts";
import { createTlsReader, describeNode } from "./start-worker.ts";

test("reports the Skein version as an engine label", async () => {
  const manifest = readFileSync(new URL("../package.json", import.meta.url), "utf8");
  const { version } = JSON.parse(manifest) as { version: string }; // The cast matches npm's package.json format.
  const { engineLabels } = await describeNode(new MemoryEngine());
  expect(engineLabels).toMatchObject({ "skein.version": version });
});

test("parses the root certificate only when it changes", async () => {
  const [first, second] = [createRoot(0, realRandom).certificate, createRoot(0, realRandom).certificate];
  const read = createTlsReader();
  const known = await read(first);
  expect(known.trustRoot).toBe(first);
  expect(await read(first)).toBe(known);
  expect((await read(second)).issuerPublicKey).not.toBe(known.issuerPublicKey);
});
