import { spawn } from "node:child_process";
import { once } from "node:events";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { eventually, lab } from "./cluster.ts";

interface CaptureLab {
  readonly name: string;
  getAddress(host: string): string;
  runOnClient(line: string): Promise<unknown>;
}

const sharedLab: CaptureLab = {
  name: lab.name,
  getAddress: (host) => lab.host(host).address,
  runOnClient: (line) => lab.exec("client", ["bash", "--norc", "-c", line]),
};

/** Captures a host's packets while `work` runs. Returns tcpdump's output with addresses, ports and ASCII payloads. */
export async function capturePackets(host: string, work: () => Promise<unknown>, target = sharedLab): Promise<string> {
  const args = ["tcpdump", "-Z", "root", "--immediate-mode", "-s", "2000", "-lnAi", host, "udp or port 80"];
  const dump = spawn("nsenter", [`--net=/run/netns/${getLabPaths(target.name).underlay}`, ...args]);
  const ended = once(dump, "close");
  let printed = "";
  dump.stdout.on("data", (text) => {
    printed += text;
  });
  // Sends a marker packet. One marker is sent before `work` and one after it. If tcpdump captures both markers, it was
  // running the whole time.
  const mark = (text: string): Promise<unknown> =>
    eventually(`tcpdump to see ${text}`, async () => {
      await target.runOnClient(`echo ${text} >/dev/udp/${target.getAddress(host)}/9`);
      return printed.includes(text);
    });
  try {
    await mark("first-mark");
    await work();
    await mark("last-mark");
  } finally {
    dump.kill();
    await ended;
  }
  return printed;
}
