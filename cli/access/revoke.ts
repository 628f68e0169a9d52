import { command } from "../command.ts";
import { removeEach } from "../for-each-name.ts";

export const revoke = command({
  usage: "access revoke NAME [NAME...]",
  summary: "Revoke access from one or more users",
  about:
    "Revoke access immediately on all managers, and close the user's open log, event and exec streams. Revoking a grant " +
    "ends its sessions. A name from 'skein access ls --sessions' ends that user's sessions of one grant, and the part after the colon ends all of them. " +
    "An email address also revokes the grants that name the address in a claim.",
  examples: [
    ["skein access revoke alice", "Revoke one user's access"],
    ["skein access revoke $(skein access ls -q)", "Revoke all grants"],
  ],
  next: "skein access ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) =>
    removeEach(context, names, (name) => context.api.delete(`/skein/v1/access/${encodeURIComponent(name)}`)),
});
