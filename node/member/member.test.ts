import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createLogger } from "../log.ts";
import { readIdentity } from "../state/identity.ts";
import { workerIdentity } from "../test/worker-identity.ts";
import { Member } from "./member.ts";

let stateDir: string;
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), "skein-member-"));
});
afterEach(() => rmSync(stateDir, { recursive: true, force: true }));

test("finishes pending identity writes before stop() resolves", async () => {
  const identity = await workerIdentity();
  const member = new Member(identity, {
    stateDir,
    clock: realClock,
    random: realRandom,
    log: createLogger({ level: "error", now: realClock.now, print: () => undefined }),
    startWorker: () => Promise.reject(new Error("unexpected worker start")),
    handle: () => Promise.reject(new Error("unexpected request")),
    onFatal: () => undefined,
  });
  const saved = Promise.all([member.save(), member.save(), member.save()]);
  await member.stop();
  expect(readdirSync(stateDir)).toEqual(["identity.json"]);
  await saved;
  expect(await readIdentity(stateDir)).toEqual(identity);
});
