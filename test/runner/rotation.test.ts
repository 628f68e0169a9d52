import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { estimateSeconds, referenceDurations } from "./list.ts";
import { catalog } from "./parts.ts";
import { parseShare, selectShare, shareCount } from "./rotation.ts";
import { root } from "./step.ts";

const week = Array.from({ length: 7 }, (_, day) => parseShare("today", new Date(Date.UTC(2027, 0, 4 + day, 1))));
const shares = week.map((share) => selectShare(catalog.long, share, referenceDurations));

test("runs every long part exactly once in a week", () => {
  expect(week).toEqual([1, 2, 3, 4, 5, 6, 7]);
  const getNames = (parts) => parts.map(({ name }) => name).sort();
  expect(getNames(shares.flat())).toEqual(getNames(catalog.long));
});

test("fits every share into half of the nightly workflow's timeout", () => {
  const { jobs } = parse(readFileSync(`${root}.github/workflows/long-tests.yml`, "utf8"));
  for (const share of shares) {
    const seconds = share.reduce((sum, { name }) => sum + (estimateSeconds(name, referenceDurations) ?? 0), 0);
    expect(seconds / 60).toBeLessThan(jobs.test["timeout-minutes"] / 2);
  }
});

test.each(["0", String(shareCount + 1), "1.5", "", "monday"])("rejects the share '%s'", (value) => {
  expect(() => parseShare(value, new Date(0))).toThrow(`invalid --share "${value}": use a number from 1 to 7`);
});
