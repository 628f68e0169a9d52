import { expect, test } from "vitest";
import { withInspectedPorts } from "./port-view.ts";

test("shows the host-mode ports of a task's container as port bindings", () => {
  const port = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" } as const;
  const container = { Id: "c0ffee", HostConfig: { PortBindings: null } };
  expect(withInspectedPorts(container, new Map([["c0ffee", [port]]]))["HostConfig"]).toEqual({
    PortBindings: { "80/tcp": [{ HostIp: "", HostPort: "8080" }] },
  });
  expect(withInspectedPorts(container, new Map())).toEqual(container);
});
