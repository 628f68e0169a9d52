import { expect, test, vi } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { Underlay } from "./underlay.ts";

test("logs an error instead of crashing when a measurement cannot list the interfaces", async () => {
  const log = vi.fn();
  const underlay = new Underlay({ log, signal: new AbortController().signal, onChange: () => {} });
  vi.spyOn(underlay.link, "getMtu").mockImplementation(() => {
    throw new Error("too many open files");
  });
  const meshFields = { slice: 1, dataPathAddress: "127.0.0.1", meshPool: "127.200.0.0/16", dataPathPort: 4789 };
  const self = { kind: "self", nodeId: asId<"node">("n1"), hostname: "", wantedRole: "worker", ...meshFields } as const;
  underlay.check({ self, peers: [], networks: new Map(), ports: [], tasks: [] }, true);
  await underlay.idle();
  expect(log).toHaveBeenCalledWith("failed to measure the path MTU: too many open files");
});
