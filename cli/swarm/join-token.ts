import type { Api } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import type { Info, JoinTokenResponse, Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag, durationFlag, parsedListFlag } from "../flag.ts";
import { formatJoinInstructions, getJoinToken } from "./instructions.ts";

export const joinToken = command({
  usage: "swarm join-token [OPTIONS] (worker|manager)",
  summary: "Display or rotate join tokens",
  about:
    "Print the command for joining the swarm as a worker or manager. --rotate invalidates the old token, but does not affect nodes that have already joined. " +
    "With --label or --expires, this command creates an additional token. --rotate also invalidates all additional tokens of the role.",
  examples: [
    ["skein swarm join-token --rotate -q manager", "Rotate the manager token and print only the new token"],
    [
      "skein swarm join-token --label zone=b --expires 1h worker",
      "Create a token that is valid for one hour and adds a label to each worker that joins",
    ],
  ],
  next: "run the printed command on the new host",
  flags: {
    quiet: boolFlag("Only display the token", "q"),
    rotate: boolFlag("Rotate the join token"),
    label: parsedListFlag(parseLabel, "Set a label on each node that joins with the token (key=value)", {
      placeholder: "list",
    }),
    expires: durationFlag("Time after which the token is rejected, such as 30m or 24h (default: never)"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [role = ""]) => {
    if (role !== "worker" && role !== "manager") throw new CliError(`unknown role ${role}: must be worker or manager`);
    const needsCustomToken = values.label.length > 0 || values.expires !== undefined;
    if (needsCustomToken && values.rotate === true)
      throw new CliError("conflicting options: cannot combine --rotate with --label or --expires", 125);
    if (needsCustomToken) {
      const expiry = values.expires === undefined ? {} : { ExpiresIn: values.expires / 1e9 };
      const { Token, ExpiresAt } = await createToken(api, {
        Role: role,
        Labels: Object.fromEntries(values.label),
        ...expiry,
      });
      if (values.quiet === true) terminal.printLine(Token);
      else {
        const { Swarm } = await api.get<Info>("/info");
        terminal.print(await formatJoinInstructions(api, Swarm.NodeID, role, Token));
        terminal.printLine(
          ExpiresAt === undefined ? "The token does not expire." : `The token expires at ${ExpiresAt}.`,
        );
      }
      return 0;
    }
    if (values.rotate === true) {
      const before = await api.get<Swarm>("/swarm");
      const query = {
        version: String(before.Version.Index),
        rotateWorkerToken: String(role === "worker"),
        rotateManagerToken: String(role === "manager"),
        rotateManagerUnlockKey: "false",
      };
      await api.post("/swarm/update", { query, body: before.Spec });
      if (values.quiet !== true) terminal.print(`Successfully rotated ${role} join token.\n\n`);
    }
    const token = getJoinToken(await api.get<Swarm>("/swarm"), role);
    if (values.quiet === true) {
      terminal.printLine(token);
      return 0;
    }
    const info = await api.get<Info>("/info");
    terminal.print(await formatJoinInstructions(api, info.Swarm.NodeID, role, token));
    return 0;
  },
});

function parseLabel(text: string): readonly [key: string, value: string] {
  const [key = "", ...value] = text.split("=");
  if (key === "") throw new CliError("expected key=value");
  return [key, value.join("=")];
}

function createToken(api: Api, body: object): Promise<JoinTokenResponse> {
  return api.post("/skein/v1/join-tokens", { body });
}
