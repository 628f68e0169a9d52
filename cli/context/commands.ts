import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { alignColumns } from "../../client/text/table.ts";
import { readContextEndpoint } from "../api/docker-context.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { parseSshAddress, skeinSocket } from "../ssh/address.ts";
import { findDockerWarning } from "./docker-support.ts";
import {
  hasContext,
  listContextNames,
  readCurrentContextName,
  removeContext,
  requireContext,
  useContext,
  writeSshContext,
} from "./store.ts";

export const create = command({
  usage: "context create NAME [USER@]HOST[:PORT]...",
  summary: "Create a context that connects to managers over SSH",
  about:
    "Create a Docker context that both skein and the docker CLI can use. skein fails over between the managers, in the given " +
    "order. The docker CLI uses only the first manager.",
  examples: [
    ["skein context create shop root@192.0.2.11", "Create a context with one manager"],
    ["skein context create shop m1 m2 m3", "Create a context with three hosts from ~/.ssh/config"],
  ],
  next: "run 'skein context use NAME' to make it the current context",
  flags: {},
  arguments: { min: 2 },
  run: async ({ environment, terminal }, _values, [name = "", ...hosts]) => {
    if (hasContext(name, environment))
      throw new CliError(`context "${name}" already exists: run \`skein context update\` to change its managers`);
    writeSshContext(name, hosts.map(parseSshAddress), environment);
    terminal.printLine(name);
    return 0;
  },
});

export const update = command({
  usage: "context update NAME [USER@]HOST[:PORT]...",
  summary: "Replace the managers of an SSH context",
  about: "Replace the list of managers in an SSH context. The docker CLI uses only the first manager.",
  examples: [
    ["skein context update shop m1 m2 m3", "Set the context's managers to m1, m2 and m3"],
    ["skein context update shop m2 m3 m1", "Make the docker CLI use m2"],
  ],
  flags: {},
  arguments: { min: 2 },
  run: async ({ environment, terminal }, _values, [name = "", ...hosts]) => {
    requireContext(name, environment);
    writeSshContext(name, hosts.map(parseSshAddress), environment);
    terminal.printLine(name);
    return 0;
  },
});

export const list = command({
  usage: "context ls [OPTIONS]",
  summary: "List contexts",
  about:
    "List the Docker contexts and their endpoints. An asterisk marks the context that was selected with 'skein context use'.",
  examples: [
    ["skein context ls", "List contexts"],
    ["skein context ls -q", "List only the names"],
  ],
  flags: { quiet: boolFlag("Only show context names", "q") },
  arguments: { min: 0, max: 0 },
  run: async ({ environment, terminal }, values) => {
    const names = ["default", ...listContextNames(environment)];
    if (values.quiet === true) {
      for (const name of names) terminal.printLine(name);
      return 0;
    }
    const describeEndpoint = (name: string): string => {
      if (name === "default") return `unix://${skeinSocket}`;
      try {
        const { host, otherHosts = [] } = readContextEndpoint(name, environment);
        return [host, ...otherHosts]
          .map((text) => text.replace(/^(ssh:.*)\/run\/skein\/skein\.sock$/, "$1"))
          .join(", ");
      } catch (error) {
        if (error instanceof CliError) return error.message;
        throw error;
      }
    };
    const current = readCurrentContextName(environment);
    const rows = names.map((name) =>
      [name === current ? `${name} *` : name, describeEndpoint(name)].map(escapeLine).join("\t"),
    );
    terminal.print(`${alignColumns(["NAME\tENDPOINTS", ...rows]).trimEnd()}\n`);
    return 0;
  },
});

export const use = command({
  usage: "context use NAME",
  summary: "Set the current context",
  about:
    "Set the current context of both skein and the docker CLI. On a node of a swarm, skein ignores the current context: use " +
    "--context or DOCKER_CONTEXT there.",
  examples: [
    ["skein context use shop", "Send all later commands to the shop cluster"],
    ["skein context use default", "Return to the local daemon"],
  ],
  flags: {},
  arguments: { min: 1, max: 1 },
  run: async (context, _values, [name = ""]) => {
    const { environment, terminal } = context;
    useContext(name, environment);
    terminal.printLine(name);
    const dockerWarning = await findDockerWarning(context, name);
    if (dockerWarning !== undefined) terminal.warn(dockerWarning);
    const overridingVariable = ["SKEIN_HOST", "DOCKER_HOST", "DOCKER_CONTEXT"].find(
      (variable) => environment[variable],
    );
    if (overridingVariable !== undefined)
      terminal.warn(`WARNING: ${overridingVariable} is set, and overrides the current context\n`);
    return 0;
  },
});

export const remove = command({
  usage: "context rm [OPTIONS] NAME [NAME...]",
  summary: "Remove one or more contexts",
  about: "Remove contexts, including any client certificates that they contain. The clusters are not changed.",
  examples: [
    ["skein context rm shop", "Remove a context"],
    ["skein context rm --force shop", "Remove the current context, and return to the default context"],
  ],
  flags: { force: boolFlag("Remove the context even if it is the current context", "f") },
  arguments: { min: 1 },
  run: async ({ environment, terminal }, values, names) => {
    for (const name of names) {
      requireContext(name, environment);
      if (values.force !== true && name === readCurrentContextName(environment))
        throw new CliError(`context "${name}" is in use: add --force to remove it`);
    }
    for (const name of new Set(names)) {
      removeContext(name, environment);
      terminal.printLine(name);
    }
    return 0;
  },
});
