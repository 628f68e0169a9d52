import { expect, test } from "vitest";
import { OptionInvalidError } from "./errors.ts";
import { startRaft } from "./raft-node.ts";
import { withDefaults } from "./settings.ts";
import type { RaftOptions } from "./types.ts";

const validOptions: RaftOptions = {
  id: 1,
  address: "127.0.0.1:1",
  directory: "/nowhere",
  stateMachine: { apply: () => undefined, snapshot: async function* () {}, restore: async () => undefined },
  channelCredentials: () => {
    throw new Error("this test opens no connections");
  },
  onFatal: () => undefined,
};

const invalidOptions: readonly Partial<RaftOptions>[] = [
  { id: 0 },
  { id: 1.5 },
  { id: 2 ** 48 },
  { address: "" },
  { directory: "" },
  { encryptionKey: new Uint8Array(16) },
  { olderKeys: ["plain", new Uint8Array(31)] },
  { tickMs: 0 },
  { tickMs: Number.NaN },
  { electionTicks: 1 },
  { electionTicks: 3, heartbeatTicks: 3 },
  { heartbeatTicks: 0 },
  { leaseReads: true, electionTicks: 3 },
  { snapshotEntries: 0 },
  { keepEntries: -1 },
  { keepBytes: -1 },
  { maxProposalBytes: 0 },
  { maxUncommittedBytes: 0.5 },
  { segmentBytes: 100 },
  { segmentBytes: 2 ** 31 },
];

test.each(invalidOptions)("rejects an invalid option with an error that names it (%o)", async (wrong) => {
  // In each test case, the first option is the invalid option.
  const [option] = Object.keys(wrong);
  await expect(startRaft({ ...validOptions, ...wrong })).rejects.toMatchObject({ code: "OPTION_INVALID", option });
});

test("accepts valid options, including boundary values", () => {
  expect(() => withDefaults(validOptions)).not.toThrow(OptionInvalidError);
  const minimums = {
    tickMs: 1,
    electionTicks: 2,
    heartbeatTicks: 1,
    keepEntries: 0,
    segmentBytes: 4096,
    id: 2 ** 48 - 1,
  };
  expect(withDefaults({ ...validOptions, ...minimums })).toMatchObject(minimums);
});
