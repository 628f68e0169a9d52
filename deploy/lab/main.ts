import { Command, InvalidArgumentError, Option } from "commander";
import { buildDemoImages } from "../images/build.ts";
import { downloadNewerEngine } from "../setup/newer-engine.ts";
import { requireLabPrerequisites } from "../setup/setup.ts";
import { attach } from "../tools/command.ts";
import { createStepPrinter } from "../tools/steps.ts";
import { formatTable } from "../tools/table.ts";
import { formatLinks, requestLinks } from "./gateway/control.ts";
import { Lab } from "./lab.ts";
import { defaultLab } from "./plan.ts";
import type { DaemonStatus, HostStatus } from "./status.ts";

const program = new Command("npm run lab --")
  .description("Run a cluster on this machine. Each host is a set of namespaces with its own engine and skeind.")
  .option("--name <name>", "lab name; several labs can run side by side", defaultLab)
  .addHelpText("after", "\nHosts are named m1, m2, … (managers), w1, w2, … (workers) and client (does not run Skein).")
  .showHelpAfterError("(run with --help to list the commands)");

/** Returns the lab selected by --name. */
function getSelectedLab(): Lab {
  return new Lab(String(program.opts()["name"]));
}

function registerLifecycleCommands(): void {
  program
    .command("up")
    .description("create the lab, or repair it so that all hosts are healthy and in one cluster")
    .option("--managers <count>", "hosts m1, m2, …", parseCount, 3)
    .option("--workers <count>", "hosts w1, w2, …", parseCount, 2)
    .option("--engine <directory>", "use dockerd and containerd from this directory; other binaries come from the PATH")
    .option("--ipv6-only", "create a lab whose hosts have no IPv4 address")
    .addOption(new Option("--without-agent").hideHelp())
    .action(
      async (flags: { managers: number; workers: number; engine?: string; ipv6Only?: true; withoutAgent?: true }) => {
        const { managers, workers, engine, ipv6Only } = flags;
        const lab = getSelectedLab();
        const steps = createStepPrinter(process.stdout);
        await requireLabPrerequisites();
        const images = await steps.step("demo images", buildDemoImages);
        await lab.up({ managers, workers, agents: flags.withoutAgent !== true, engine, ipv6Only, images, steps });
      },
    );
  program
    .command("engine")
    .description(
      "download Debian 13's Docker Engine without installing it, and print the directory to pass to 'up --engine'",
    )
    .action(async () => console.log(await downloadNewerEngine()));
  program
    .command("down")
    .description("remove the lab and all its resources")
    .action(() => getSelectedLab().down());
  program
    .command("status")
    .description("show the state of each host; --json adds sockets, process IDs and log paths")
    .option("--json")
    .action(async (flags: { json?: true }) => {
      const hosts = await getSelectedLab().status();
      console.log(
        flags.json ? JSON.stringify({ name: getSelectedLab().name, hosts }, null, 2) : formatStatusTable(hosts),
      );
    });
}

function registerFaultCommands(): void {
  const addFaultCommand = (name: string, description: string, act: (lab: Lab, host: string) => Promise<void>): void => {
    program
      .command(`${name} <host>`)
      .description(description)
      .action((host: string) => act(getSelectedLab(), host));
  };
  addFaultCommand(
    "kill",
    "simulate a power failure: kill all processes on the host and remove its network",
    (lab, host) => lab.kill(host),
  );
  addFaultCommand(
    "kill-agent",
    "send SIGKILL to the host's skeind; the engine and containers keep running",
    (lab, host) => lab.killAgent(host),
  );
  addFaultCommand("start", "power the host on and start any daemon that is not running", (lab, host) =>
    lab.start(host),
  );
  addFaultCommand("freeze", "send SIGSTOP to all processes on the host", (lab, host) => lab.freeze(host));
  addFaultCommand("thaw", "send SIGCONT to all processes on the host", (lab, host) => lab.thaw(host));
  addFaultCommand("cut", "disconnect the host from the network", (lab, host) => lab.cut(host));
  addFaultCommand("heal", "reconnect the host to the network", (lab, host) => lab.heal(host));
  program
    .command("drop <host> <percent>")
    .description("drop a percentage of the host's packets in each direction; 0 stops dropping")
    .action((host: string, percent: string) => getSelectedLab().drop(host, Number(percent)));
}

function registerUtilityCommands(): void {
  program
    .command("links")
    .description("print the address of the example, and a new one-time link to the dashboard")
    .action(async () => console.log(formatLinks(await requestLinks(getSelectedLab().name))));
  program
    .command("env <host>")
    .description("print the DOCKER_HOST setting for the host")
    .action((host: string) => console.log(`export DOCKER_HOST=${getSelectedLab().endpoint(host)}`));
  program
    .command("exec <host> <command...>")
    .description("run a command on the host: exec w1 -- ip address")
    .action(async (host: string, command: readonly string[]) => {
      process.exitCode = await getSelectedLab().execAttached(host, command);
    });
  program
    .command("logs <host>")
    .description("show the host's skeind log")
    .option("--engine", "show the engine log instead")
    .option("-f, --follow", "follow log output")
    .option("--tail <lines>", "number of lines to show from the end of the log", parseCount)
    .action(async (name: string, flags: { engine?: true; follow?: true; tail?: number }) => {
      const host = getSelectedLab().host(name);
      const file = flags.engine ? host.engineLog : host.skeinLog;
      const lines = ["-n", flags.tail === undefined ? "+1" : `${flags.tail}`];
      process.exitCode = await attach(["tail", ...lines, ...(flags.follow ? ["-F"] : []), file]);
    });
  program
    .command("load <archive>")
    .description("load an image archive on every node")
    .action((archive: string) => getSelectedLab().load(archive));
}

function formatStatusTable(hosts: readonly HostStatus[]): string {
  if (hosts.length === 0) return "no such lab; run `npm run lab -- up` to create it";
  const daemon = (status: DaemonStatus | null): string => {
    if (status === null) return "-";
    if (status.pid === null) return "not running";
    return status.answers ? `responding (${status.pid})` : `unresponsive (${status.pid})`;
  };
  const network = (host: HostStatus): string =>
    host.dropPercent > 0 ? `${host.cable}, drops ${host.dropPercent}%` : host.cable;
  const rows = hosts.map((host) => [
    ...[host.name, host.role, host.state, host.address, network(host)],
    ...[daemon(host.skein), daemon(host.docker)],
  ]);
  return formatTable([["HOST", "ROLE", "STATE", "ADDRESS", "CABLE", "SKEIND", "ENGINE"], ...rows]);
}

function parseCount(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("Must be a non-negative integer.");
  return Number(text);
}

/** Root is required to read other users' processes and namespaces. Otherwise every host would appear to be off. */
function requireRoot(): void {
  if (process.getuid?.() !== 0) throw new Error("the lab requires root: run the command again with sudo");
}

program.hook("preAction", requireRoot);
registerLifecycleCommands();
registerUtilityCommands();
registerFaultCommands();
try {
  await program.parseAsync();
} catch (error) {
  console.error(`skein: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
