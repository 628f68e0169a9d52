import assert from "node:assert/strict";
import { test } from "vitest";
import { parseLibraries } from "./redis-files.ts";

const lddOutput = `	linux-vdso.so.1 (0x00007fa320941000)
	liblzf.so.1 => /tmp/x/usr/lib/x86_64-linux-gnu/liblzf.so.1 (0x00007fa320920000)
	libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007fa31fa1e000)
	/lib64/ld-linux-x86-64.so.2 (0x00007fa320943000)
`;

test("maps libraries to /lib, keeps the dynamic loader's path and skips the vDSO", () => {
  assert.deepEqual(parseLibraries(lddOutput), [
    ["/lib/liblzf.so.1", "/tmp/x/usr/lib/x86_64-linux-gnu/liblzf.so.1"],
    ["/lib/libc.so.6", "/lib/x86_64-linux-gnu/libc.so.6"],
    ["/lib64/ld-linux-x86-64.so.2", "/lib64/ld-linux-x86-64.so.2"],
  ]);
});

test("reports the name of a missing library", () => {
  assert.throws(() => parseLibraries("\tlibx.so.1 => not found\n"), /libx\.so\.1/);
});
