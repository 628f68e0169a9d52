import { expect, test } from "vitest";
import { isOtherVolume } from "./volume-ids.ts";

const adopted = { directoryId: "7-0", randomId: "a" };

test.each([
  ["a record from before the file", { directoryId: "7-0" }, adopted, false],
  ["a node that is downgraded", adopted, { directoryId: "7-0" }, false],
  ["a new volume with a reused inode and no creation time", adopted, { directoryId: "7-0", randomId: "b" }, true],
  ["a volume that was recreated before the upgrade", { directoryId: "6-0" }, adopted, true],
])("compares the IDs of %s", (_, recorded, found, isOther) => expect(isOtherVolume(recorded, found)).toBe(isOther));
