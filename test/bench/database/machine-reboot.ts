import { wait } from "../../../base/io/wait.ts";
import type { Host } from "../../../cli/machine/host.ts";
import { createNodeApi } from "../../../cli/machine/node-api.ts";
import { rebootNodes } from "../../../cli/machine/reboot.ts";
import { scripts } from "../../../cli/machine/scripts.ts";
import { CliError } from "../../../client/error.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { interruptions } from "../../e2e/harness/reboot.ts";

/** Runs the code of `skein machine reboot`. Lab hosts have no SSH server and no systemd, so the lab stands in for both. */
export async function rebootMachines(lab: Lab, names: readonly string[]): Promise<void> {
  const { signal } = new AbortController();
  const bootCounts = new Map<string, number>();
  const createHost: (address: Host["address"]) => Host = (address) => ({
    address,
    name: address.host,
    disconnect: () => undefined,
    run: async (script, args = [], { stdin = "" } = {}) => {
      const { host } = address;
      const bootCount = bootCounts.get(host) ?? 0;
      if (script === scripts.readBootId) return String(bootCount);
      if (script === scripts.reboot) {
        await interruptions["a clean reboot"](host);
        await lab.start(host);
        bootCounts.set(host, bootCount + 1);
        return "";
      }
      const adapted = script
        .replace("/usr/lib/skein/node_modules/node-linux-*/bin/node", process.execPath)
        .replaceAll("/var/lib/skein/", `${lab.host(host).stateDirectory}/skein/`);
      const output = await lab.exec(
        host,
        ["sh", "-euc", adapted, "sh", ...args],
        typeof stdin === "string" ? stdin : "",
      );
      if (output.code !== 0) throw new CliError(`${host}: ${output.stderr}`);
      return output.stdout;
    },
  });
  await rebootNodes({
    session: { now: Date.now, signal, log: () => undefined, sleep: (ms) => wait(ms, signal) },
    api: createNodeApi(createHost({ host: "m1" })),
    createHost,
    isDryRun: false,
    timeoutMs: 300_000,
    names,
    allowQuorumLoss: false,
  });
}
