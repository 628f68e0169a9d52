import { afterEach, expect, test, vi } from "vitest";
import { addMember } from "./join-leave.ts";

afterEach(() => void vi.restoreAllMocks());

test.each([
  ["continues a join if the new manager responds again", [false, true], "is still receiving the cluster state"],
  ["ends a join if the new manager stays silent", [], "does not respond to Raft messages"],
])("%s", async (_, reachability, message) => {
  vi.spyOn(AbortSignal, "timeout").mockImplementation(() => AbortSignal.abort());
  const raft = {
    addMember: async (_member, { signal }) => signal.throwIfAborted(),
    status: () => ({ members: [{ id: 2, reachable: reachability.shift() }] }),
  };
  await expect(addMember(raft, { id: 2, address: "m2" }, new AbortController().signal)).rejects.toThrow(message);
});
