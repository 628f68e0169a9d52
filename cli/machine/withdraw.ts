import type { Node } from "../../model/api/responses.ts";
import { type DnsRecordSummary, recordTtlSeconds } from "../../model/http/public-dns.ts";
import { getNodeName } from "./cluster.ts";
import type { MaintenanceContext } from "./members.ts";
import type { NodeApi } from "./node-api.ts";
import { waitUntil } from "./session.ts";

/** A resolver and its client may each cache a record for one TTL. */
const cacheSeconds = 2 * recordTtlSeconds;
const finalStates: readonly DnsRecordSummary["State"][] = ["withdrawn", "retained", "suspended"];

/** Waits until clients no longer resolve a managed DNS name to the drained node, whose proxy keeps serving until then. */
export async function waitUntilWithdrawn(
  { session, timeoutMs }: MaintenanceContext,
  cluster: NodeApi,
  node: Node,
): Promise<void> {
  const name = getNodeName(node);
  let records: readonly DnsRecordSummary[] = [];
  // A ready node may have been withdrawn a moment ago, by the drain or by an interrupted command.
  let mayHaveClients = node.Status.State !== "down";
  await waitUntil(session, `${name} to be withdrawn from DNS`, timeoutMs, async () => {
    const ingress = await cluster.get("/skein/v1/ingress");
    // An address that another node shares stays published.
    records = ingress.DnsRecords?.filter(({ Nodes }) => Nodes.length === 1 && Nodes[0]?.ID === node.ID) ?? [];
    const open = records.find(({ State }) => !finalStates.includes(State));
    if (open === undefined) return undefined;
    mayHaveClients = true;
    return `the record ${open.Address} of ${open.Name} is in state "${open.State}"${open.Message && ` (${open.Message})`}. For details, run \`skein ingress inspect\``;
  });
  for (const { Name, Address, Message } of records.filter(({ State }) => State !== "withdrawn"))
    session.log(`Warning: ${Address} was not withdrawn from ${Name}: ${Message}`);
  if (!mayHaveClients || !records.some(({ State }) => State === "withdrawn")) return;
  session.log(`${name}: withdrawn from DNS; waiting ${cacheSeconds} seconds for caches to expire`);
  await session.sleep(cacheSeconds * 1_000);
}
