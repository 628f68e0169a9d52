import { expect, test } from "vitest";
import { spokenMinor } from "./api-version.ts";

test.each([
  ["1.40", 40],
  ["1.41", 41],
  ["1.51", 51],
  ["1.99", 52],
  ["2.0", undefined],
  [undefined, undefined],
])("with an engine that offers %s Skein speaks 1.%s", (offered, spoken) => {
  expect(spokenMinor(offered)).toBe(spoken);
});
