import { ApiError, UnavailableError } from "../../client/api/api.ts";
import { waitFor } from "../../client/wait.ts";
import { type Context, command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { logFlags, toSearchQuery } from "../service/print-logs.ts";
import { parseSinceFlag } from "../since.ts";
import { resolveNodeName } from "./self.ts";

type Query = Readonly<Record<string, string | undefined>>;

export const logs = command({
  usage: "node logs [OPTIONS] NODE",
  summary: "Fetch the log of a node's skeind",
  about:
    "Fetch the last megabyte of the log of skeind on a node, as JSON lines. The log includes lines from before the " +
    "last restart. The node must be connected to the leader, and you need the admin role.",
  examples: [
    ["skein node logs --tail 50 w1", "Show the last 50 lines"],
    ['skein node logs -f --grep \'"level":"warn"\' w1', "Follow the warnings"],
  ],
  next: "run 'journalctl -u skeind' on the node for older lines",
  flags: {
    follow: boolFlag("Follow log output, even after a restart of skeind", "f"),
    grep: logFlags.grep,
    "ignore-case": logFlags["ignore-case"],
    since: logFlags.since,
    tail: stringFlag('Number of lines to show from the end of the log (default "all")', "n"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, values, [name = ""]) => {
    const { api, terminal } = context;
    const path = `/skein/v1/nodes/${encodeURIComponent(await resolveNodeName(api, name))}/logs` as const;
    const query = {
      ...toSearchQuery(context, values),
      since: values.since && parseSinceFlag(values.since, context.now()),
    };
    const first = await api.get(path, { ...query, tail: values.tail });
    for (const line of first.Lines) terminal.printLine(line);
    return values.follow === true ? follow(context, path, { ...query, after: first.Cursor }) : 0;
  },
});

function follow(context: Context, path: `/skein/v1/nodes/${string}/logs`, start: Query): Promise<number> {
  const { api, terminal, signal } = context;
  let [query, isConnected] = [start, true];
  const poll = async (): Promise<Record<string, never>> => {
    try {
      const { Lines, Cursor } = await api.poll(path, query, signal);
      for (const line of Lines) terminal.printLine(line);
      [query, isConnected] = [{ ...query, after: Cursor }, true];
    } catch (error) {
      const isTemporary =
        error instanceof ApiError ? ![401, 403, 404].includes(error.status) : error instanceof UnavailableError;
      if (!isTemporary) throw error;
      if (isConnected) terminal.warn("skein: warning: the node is not available; its log will resume when it is\n");
      isConnected = false;
    }
    return {};
  };
  return waitFor<number>(context, poll, { intervalMs: 1_000 });
}
