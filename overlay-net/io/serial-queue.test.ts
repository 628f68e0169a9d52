import { expect, test } from "vitest";
import { SerialQueue } from "./serial-queue.ts";

test("runs jobs in order and continues after a failure", async () => {
  const queue = new SerialQueue();
  const seen: number[] = [];
  const failing = queue.run(() => Promise.reject(new Error("no")));
  const later = queue.run(async () => seen.push(2));
  await expect(failing).rejects.toThrow("no");
  await later;
  expect(seen).toEqual([2]);
});
