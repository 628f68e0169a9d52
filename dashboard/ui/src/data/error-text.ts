import { getErrorMessage } from "../../../../base/error.ts";
import { formatDateTime } from "../components/format.ts";

/*
 * The managers write one message for every client, and its advice names CLI commands and flags. This module replaces
 * each of them with the control that does the same in the dashboard. Any other text may be the output of a user's
 * command, or a task that only the CLI can do, so it stays unchanged.
 */

/** The first matching prefix applies. */
const controlsByCommand: readonly (readonly [string, string])[] = [
  ["volume rm", "“Remove this copy”"],
  ["volume forget", "“Abandon this copy”"],
  ["volume use", "“Use this copy”"],
  ["volume reset", "“Reset this member”"],
  ["volume revert", "“Return to this data”"],
  ["volume export", "“Download this copy”"],
  ["volume inspect", "the volume's page"],
  ["volume ls", "the Volumes page"],
  ["service move", "“Move”"],
  ["service failover", "“Fail over”"],
  ["service recover", "“Recover from backup”"],
  ["service stop", "“Stop”"],
  ["service start", "“Start”"],
  ["service restart", "“Restart”"],
  ["service rm", "“Remove”"],
  ["service explain", "the service's page"],
  ["service ps", "the service's tasks"],
  ["secret restore", "“Restore” on the Secrets page"],
  ["stack rm", "“Remove”"],
  ["backup runs", "the backup runs"],
  ["backup run", "“Back up now”"],
  ["backup restore", "“Restore”"],
  ["backup verify", "“Verify”"],
  ["backup target add", "“Add target”"],
  ["backup target update --allow-local", "“Allow the nodes' own disks”"],
  ["backup target update --create-repository", "“Lost repository to create again” in the target's settings"],
  ["backup target update", "the target's settings"],
  ["node update --availability active", "“Activate”"],
  ["node ls", "the Nodes page"],
  ["swarm resume", "“Resume” on the Backups page"],
  ["backup export", "“Download”"],
  ["access revoke", "“Revoke”"],
  ["access grant --privileged", "a grant with “Privileged”"],
  ["image rm", "“Remove” on the Images page"],
];

const fieldsByFlag: ReadonlyMap<string, string> = new Map([
  ["skip-check", "Skip the connection check"],
  ["allow-local", "Allow the nodes' own disks"],
  ["key-file", "Existing key"],
  ["known-hosts", "Host key from ssh-keyscan"],
  ["cluster-schedule", "Cluster state schedule"],
  ["cluster-keep", "Cluster state retention"],
  ["skip-backup", "Skip the backup of the current data"],
  ["one-volume", "Leave out nested volumes"],
  ["backup", "Backup"],
  ["from", "Use another service's backup"],
  ["slot", "Replica"],
  ["node", "Node"],
  ["stack", "Stack"],
  ["subnet", "Subnet"],
  ["issuer", "CI issuer"],
  ["privileged", "Privileged"],
  ["prune", "Remove services that are not in the file"],
  ["trusted-proxy-add", "Trusted proxies"],
  ["proxy-protocol", "PROXY protocol"],
  ["acme-email", "ACME email"],
  ["acme-directory", "ACME directory"],
  ["acme-ca", "CA certificates of a private ACME server"],
  ["acme-challenge", "Challenge for non-wildcard hosts"],
  ["acme-eab-key-id", "External account key ID"],
  ["acme-eab-secret", "Secret with the external account key"],
  ["dns-provider", "DNS provider"],
  ["dns-secret", "Secret with the DNS credential"],
  ["dns-server", "Primary nameserver"],
  ["dns-tsig-key", "TSIG key name"],
  ["dns-tsig-algorithm", "TSIG algorithm"],
  ["dns-resolver", "DNS resolver for challenge checks"],
]);

/** A flag is advice only after one of these words. Elsewhere, it can be part of a program's output. */
const flagAdvice = /\b(use|add|pass|specify|set|omit|keep|check|change|with|without|in|or|and|target's) --([a-z-]+)/g;
const commandAdvice = /(\b(?:[Rr]un|running):? )?(?:"skein ([^"\n]+)"|`skein ([^`\n]+)`|(?<=[Rr]un: )skein (.+)$)/gm;

/** Returns the text that the dashboard shows for a failed request. */
export function describeError(error: unknown): string {
  return toSentence(getErrorMessage(error));
}

/** Converts an error, a warning or a loss from the managers into a sentence for the dashboard. */
export function toSentence(message: string): string {
  const text = replaceCliAdvice(message.replaceAll(/Error response from daemon: |rpc error: code = \w+ desc = /g, ""));
  // A name such as shop_db or compose.yml keeps its case.
  const sentence = text.trim().replace(/^[a-z](?=[a-z']*(?:-in)?[ ,])/, (letter) => letter.toUpperCase());
  return sentence === "" || /[.!?…]$|\n/.test(sentence) ? sentence : `${sentence}.`;
}

function replaceCliAdvice(message: string): string {
  const unchanged: string[] = [];
  return message
    .replace(/\nTo accept, run the skein command with --yes\..*/, "")
    .replace(/pass the file with --known-hosts to "[^"]+" or "[^"]+"/, "enter it under “Host key from ssh-keyscan”")
    .replace("remove skein.standby.mode=live", "let the standby copy pause the task")
    .replace(commandAdvice, (match, verb: string | undefined, ...forms: readonly (string | undefined)[]) => {
      const control = describeCommand(forms[0] ?? forms[1] ?? forms[2] ?? "");
      // The placeholder protects the flags of a command that has no control.
      if (control === undefined) return `\uE000${unchanged.push(match) - 1}\uE000`;
      if (verb === undefined) return control;
      const action = verb.startsWith("running") ? "using" : control.startsWith("“") ? "use" : "see";
      return `${verb.startsWith("R") ? action.replace(/^./, (letter) => letter.toUpperCase()) : action} ${control}`;
    })
    .replace(/(removed without|with|add) --force(?=[:,]| to remove)/g, (_, words: string) =>
      words === "add" ? "select “Force the removal”" : `${words} “Force the removal”`,
    )
    .replace(/\badd --force$/, "select “Force the removal”")
    .replace(/\bpass --compose-project ([\w-]+)/g, "enter $1 under “Compose project”")
    .replace(/(\b(?:Acme|Dns|Proxy)\w+) \(--[a-z-]+\)/g, "$1")
    .replace(/(?<=\b(?:from|at|after|since|until) )\d{4}-\d\d-\d\dT[\d:.]+Z/g, formatDateTime)
    .replace(flagAdvice, (match, word: string, flag: string) => {
      const field = fieldsByFlag.get(flag);
      return field === undefined ? match : `${word === "add" || word === "pass" ? "use" : word} “${field}”`;
    })
    .replace(/\uE000(\d+)\uE000/g, (match, index: string) => unchanged[Number(index)] ?? match);
}

/** Names the control for a command line without its leading `skein`, and the objects to which the command applies. */
function describeCommand(line: string): string | undefined {
  const [prefix, control] = controlsByCommand.find(([command]) => `${line} `.startsWith(`${command} `)) ?? [];
  if (prefix === undefined || control === undefined) return undefined;
  const [operands = ""] = ` ${line.slice(prefix.length)}`.split(" --");
  const names = operands.split(" ").filter((word) => word !== "" && !/^[A-Z]+$/.test(word));
  const node = /--node ([^\sA-Z]\S*)/.exec(line)?.[1];
  return names.length === 0 ? control : `${control} (${names.join(", ")}${node === undefined ? "" : ` on ${node}`})`;
}
