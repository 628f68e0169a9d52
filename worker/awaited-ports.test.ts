import { describe, expect, test } from "vitest";
import type { PortConfig } from "../model/service/spec.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import { getAwaitedPorts, isListening, parseListeningSockets } from "./awaited-ports.ts";
import { sampleContainer, sampleTask } from "./test/sample.ts";

const port = (TargetPort: number, more: Partial<PortConfig> = {}): PortConfig => {
  return { Protocol: "tcp", TargetPort, PublishedPort: 8_000 + TargetPort, PublishMode: "ingress", ...more };
};
const attached = (address: string) => [{ networkId: "n1", address, aliases: [] }] as unknown as TaskItem["attachments"];

describe("getAwaitedPorts", () => {
  const web = { attachments: attached("10.0.1.5/24") };
  const cases: readonly [string, Partial<TaskItem>, readonly number[], ReturnType<typeof getAwaitedPorts>][] = [
    ["waits for all published ports", { ports: [port(80), port(443)] }, [9000], { ports: [80, 443], all: true }],
    ["waits for a host-mode port", { ports: [port(80, { PublishMode: "host" })] }, [], { ports: [80], all: true }],
    ["UDP is not waited for", { ports: [port(53, { Protocol: "udp" })] }, [], undefined],
    ["waits for any exposed port when the task is on a network", web, [80, 443], { ports: [80, 443], all: false }],
    ["waits for nothing without published or exposed ports", web, [], undefined],
    ["ignores exposed ports when the task has no network", {}, [80], undefined],
    [
      "handles a port published from a local engine network",
      { ports: [port(80)], attachments: attached("") },
      [80],
      { ports: [80], all: true },
    ],
    ["a job", { ports: [port(80)], desiredState: "complete" }, [80], undefined],
  ];
  test.each(cases)("%s", (_, task, exposedPorts, expected) => {
    expect(getAwaitedPorts(sampleTask("t1", task), sampleContainer({ exposedPorts }))).toEqual(expected);
  });
});

describe("detecting listening ports", () => {
  const title = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
  const row = (local: string, state = "0A", remote = "00000000:0000"): string =>
    `${title}   0: ${local} ${remote} ${state} 00000000:00000000 00:00000000 00000000     0        0 5 1 0 100 0 0 10 0\n`;
  const zeros = "0".repeat(24);
  const cases: readonly [string, string, boolean][] = [
    ["on all addresses", row("00000000:0050"), true],
    ["on one address of the container", row("0501000A:0050"), true],
    ["on the dual-stack wildcard address", row(`${zeros}00000000:0050`, "0A", `${zeros}00000000:0000`), true],
    ["on loopback", row("0100007F:0050"), false],
    ["on IPv6 loopback", row(`${zeros}01000000:0050`, "0A", `${zeros}00000000:0000`), false],
    ["on IPv4-mapped loopback", row("0000000000000000FFFF00000100007F:0050"), false],
    ["on another port", row("00000000:0051"), false],
    ["in an established connection only", row("0501000A:0050", "01", "0601000A:A000"), false],
    ["nothing", title, false],
  ];
  test.each(cases)("%s", (_, table, expected) => {
    expect(isListening({ ports: [80], all: true }, parseListeningSockets(table))).toBe(expected);
  });

  const on = (...ports: number[]) => ports.map((number) => ({ address: "0.0.0.0", port: number }));
  test("waits for all published ports, but needs only one open port if the ports come from the image", () => {
    expect(isListening({ ports: [80, 443], all: false }, on(80))).toBe(true);
    expect(isListening({ ports: [80, 443], all: true }, on(80))).toBe(false);
    expect(isListening({ ports: [80, 443], all: true }, on(80, 443))).toBe(true);
  });
});
