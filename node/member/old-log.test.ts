import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { getStatePaths } from "../state/identity.ts";
import { removeExpiredLog, setRaftLogAside } from "./unusable-log.ts";

test("deletes a log seven days after it was set aside", async ({ onTestFinished }) => {
  const stateDir = mkdtempSync(`${tmpdir()}/skein-old-log-`);
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  mkdirSync(getStatePaths(stateDir).raft);
  const oldLog = await setRaftLogAside(stateDir);
  const existsAfter = async (days: number): Promise<boolean> => {
    await removeExpiredLog(stateDir, Date.now() + days * 24 * 3_600_000);
    return existsSync(oldLog);
  };
  expect([await existsAfter(6), await existsAfter(8), await existsAfter(9)]).toEqual([true, false, false]);
});
