import type { Problem } from "../../../../model/api/live.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { publicAddressLabel } from "../../../../model/http/public-address.ts";
import type { DnsRecordSummary } from "../../../../model/http/public-dns.ts";
import { formatHostnames } from "../../../../model/node/description.ts";
import { summarizeRecords } from "./summary.ts";
import { describeMissingAddresses, labelCommand, listActiveNames, listTargets } from "./targets.ts";

type Finding = Pick<Problem, "id" | "title" | "cause"> & Partial<Problem>;

/** Only admins see these problems, because the views of other roles contain no DNS names. */
export function findDnsProblems(view: View): readonly Problem[] {
  const ingress = view.ingress();
  if (ingress === undefined || listActiveNames(view).length === 0) return [];
  const failures = (ingress.managedNames ?? []).flatMap(({ name, failure }): readonly Finding[] =>
    failure === undefined
      ? []
      : [
          {
            id: `dns-update/${name}`,
            level: "error",
            title: `Failed to update the DNS records of ${name}`,
            cause: failure.message,
            since: failure.since,
          },
        ],
  );
  return [...failures, ...summarizeRecords(view).flatMap(checkRecord), ...checkNodes(view)].map((finding) => ({
    level: "warning",
    about: { kind: "swarm", id: "", name: "ingress" },
    since: ingress.meta.updatedAt,
    command: "skein ingress inspect",
    ...finding,
  }));
}

function checkRecord({ Name, Address, State, Message }: DnsRecordSummary): readonly Finding[] {
  const id = `dns-${State}/${Name}/${Address}`;
  if (State === "retained") return [{ id, title: `${Name} still points at ${Address}`, cause: Message }];
  if (State !== "foreign") return [];
  const cause = `Skein neither checks nor removes this record: delete it, or add the address to a node's label ${publicAddressLabel}`;
  return [{ id, title: `${Name} also points at ${Address}, which belongs to no ingress node`, cause }];
}

function* checkNodes(view: View): Generator<Finding> {
  const targets = listTargets(view);
  for (const { address, isUnreachable } of view.ingress()?.publicAddresses ?? []) {
    const nodes = targets.get(address);
    if (isUnreachable !== true || nodes === undefined) continue;
    yield {
      id: `dns-probe/${address}`,
      title: `The leader cannot reach the proxy of ${formatHostnames(nodes)} at ${address}`,
      cause: `its DNS records stay unchanged: open TCP ports 80 and 443, correct the label ${publicAddressLabel}, or drain the node to withdraw the address`,
    };
  }
  const missing = describeMissingAddresses(view);
  if (missing !== undefined)
    yield { id: "dns-addresses", title: "Some ingress nodes get no DNS record", cause: missing, command: labelCommand };
}
