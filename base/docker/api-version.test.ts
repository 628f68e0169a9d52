import { expect, test } from "vitest";
import { negotiateMinorVersion } from "./api-version.ts";

test.each([
  ["1.40", 40],
  ["1.41", 41],
  ["1.51", 51],
  ["1.99", 52],
  ["2.0", undefined],
  [undefined, undefined],
])("negotiates the API version (the engine offers %s, Skein uses 1.%s)", (offered, negotiated) => {
  expect(negotiateMinorVersion(offered)).toBe(negotiated);
});
