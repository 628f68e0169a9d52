import type { Api } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { Node, Swarm, UnlockKey } from "../../model/api/responses.ts";

/** Throws if the managers have redacted the token. */
export function getJoinToken({ JoinTokens }: Swarm, role: "worker" | "manager"): string {
  const token = role === "worker" ? JoinTokens.Worker : JoinTokens.Manager;
  if (token === "") throw new CliError("permission denied: reading a join token requires the admin role");
  return token;
}

/** Formats the instructions for joining as a worker or manager through the manager `nodeId`. */
export async function formatJoinInstructions(
  api: Api,
  nodeId: string,
  role: "worker" | "manager",
  knownToken?: string,
): Promise<string> {
  const node = await api.get<Node>(`/nodes/${encodeURIComponent(nodeId)}`);
  const token = knownToken ?? getJoinToken(await api.get<Swarm>("/swarm"), role);
  const address = node.ManagerStatus?.Addr ?? "";
  return (
    `To add a ${role} to this swarm, run the following command:\n\n` +
    `    ${escapeLine(`skein swarm join --token ${token} ${address}`)}\n\n`
  );
}

/** Returns the unlock key with usage instructions, or undefined if autolock is disabled. */
export async function fetchUnlockInstructions(
  api: Api,
): Promise<{ readonly key: string; readonly text: string } | undefined> {
  const { UnlockKey: key } = await api.get<UnlockKey>("/swarm/unlockkey");
  if (key === "") return undefined;
  const text =
    "To unlock a swarm manager after it restarts, run the `skein swarm unlock`\n" +
    `command and provide the following key:\n\n    ${key}\n\n` +
    "Remember to store this key in a password manager, since without it you\n" +
    "will not be able to restart the manager.\n";
  return { key, text };
}
