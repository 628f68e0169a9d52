import { expect, test } from "vitest";
import { toPrintable } from "./printable.ts";

test("leaves ordinary Unicode text unchanged", () => {
  const text = 'naïve café – 東京 "quoted" \\n 👩‍🚀 עברית';
  expect(toPrintable(text)).toBe(text);
});

test("replaces terminal control characters", () => {
  expect(toPrintable("a\u001b[2Jb\u009b1mc\u007fd\u0000")).toBe("a\uFFFD[2Jb\uFFFD1mc\uFFFDd\uFFFD");
  expect(toPrintable("one\r\ntwo\tthree")).toBe("one  two three");
  expect(toPrintable("invoice\u202egnp.exe")).toBe("invoice\uFFFDgnp.exe");
});
