import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import { type AssignmentItem, getItemKey } from "../model/task/assignment.ts";
import { findPublishedTasksWithoutOverlay } from "./task-endpoints.ts";
import { taskWith } from "./test/sample.ts";

test("selects only tasks that have a published port and no network", () => {
  const [alone, silent, connected] = ["alone", "silent", "connected"].map((id) => ({
    ...taskWith(id, {}),
    attachments: [],
  }));
  if (alone === undefined || silent === undefined || connected === undefined) throw new Error("expected three sockets");
  const attachments = [{ networkId: asId<"network">("n1"), address: "10.0.1.3/24", aliases: [] }];
  const backends = [alone, connected].map(({ id }) => ({ taskId: id, address: "10.200.1.2", port: 80 }));
  const port = {
    kind: "port",
    protocol: "tcp",
    publishedPort: 80,
    mode: "ingress",
    serviceId: asId("s1"),
    backends,
  } as const;
  const items: AssignmentItem[] = [alone, silent, { ...connected, attachments }, port];
  const found = findPublishedTasksWithoutOverlay(new Map(items.map((item) => [getItemKey(item), item])));
  expect(found.map(({ id }) => id)).toEqual([alone.id]);
});

test("selects a task without a network when its service has a route", () => {
  const ports = [{ Protocol: "tcp", TargetPort: 80, PublishMode: "ingress" }] as const;
  const task = { ...taskWith("routed", {}), attachments: [], ports };
  expect(findPublishedTasksWithoutOverlay(new Map([[getItemKey(task), task]]))).toEqual([task]);
});
