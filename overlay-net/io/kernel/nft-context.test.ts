import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { createNft, freeNft } from "./ffi.ts";

test("does not let child processes inherit the libnftables socket", async () => {
  const context = createNft();
  const inherited = execFileSync("ls", ["/proc/self/fd"], { encoding: "utf8" });
  await freeNft(context);
  // File descriptor 3 is the directory that ls is reading.
  expect(inherited.trim().split("\n")).toEqual(["0", "1", "2", "3"]);
});
