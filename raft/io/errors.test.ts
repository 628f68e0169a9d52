import { expect, test } from "vitest";
import { DamagedError } from "./errors.ts";

test("warns against restoring an older copy when a member's data directory is corrupt", () => {
  const { message, file, offset } = new DamagedError({ file: "/log/1", offset: 7, why: "checksum mismatch" });
  expect([file, offset]).toEqual(["/log/1", 7]);
  expect(message).toMatch(/^\/log\/1 is damaged at byte 7: checksum mismatch\. /);
  expect(message).toContain("Do not repair the file or replace it with an older copy");
  expect(message).toContain("Remove this member from the cluster, empty its directory and rejoin it with a new ID");
  expect(message).toContain("bootstrap a new cluster");
  expect(message).not.toMatch(/restore/);
});
