import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { TrackedData } from "./tracked-data.ts";

test("removes an entry while metadata files are being added to it", async ({ onTestFinished }) => {
  const root = mkdtempSync(`${tmpdir()}/skein-tracked-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  const data = new TrackedData(async () => root);
  await data.add("/srv/db", {});
  const { directory } = await data.find("/srv/db");
  let isSettled = false;
  const removal = data.remove("/srv/db").finally(() => {
    isSettled = true;
  });
  const addFiles = async (): Promise<void> => {
    for (let count = 0; !isSettled; count += 1) {
      try {
        writeFileSync(`${directory}/${count}`, "");
      } catch (error) {
        expect(error.code).toBe("ENOENT");
      }
      await setImmediate();
    }
  };
  await Promise.all([removal, addFiles()]);
  expect([existsSync(directory), await data.list()]).toEqual([false, []]);
});
