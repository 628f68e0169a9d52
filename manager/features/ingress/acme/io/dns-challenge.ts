import type { Resolver } from "node:dns/promises";
import { omit } from "../../../../../base/collections.ts";
import { getErrorMessage } from "../../../../../base/error.ts";
import type { Diagnosis } from "../diagnosis.ts";
import { dayMs, getValidatedName, minuteMs } from "../state.ts";
import { createDnsProvider } from "./credentials.ts";
import { challengeLabel, followDelegation } from "./dns-delegation.ts";
import { createResolver, findAuthoritativeServers, isPublished } from "./dns-lookup.ts";
import { type CertificateWriter, type JobContext, OrderFailureError } from "./job-context.ts";
import { hashToBase64Url } from "./jws.ts";
import { poll } from "./poll.ts";

const removalRetryMs = 10 * minuteMs;

/**
 * Creates the TXT record for a challenge, and waits until DNS queries return the record. Returns a diagnosis if the
 * wait times out. The CA may still be able to resolve the record in that case, for example with split-horizon DNS.
 */
export async function publishChallenge(
  context: JobContext,
  writer: CertificateWriter,
  token: string,
): Promise<Diagnosis | undefined> {
  const { account, clock, ingress, tuning, signal } = context;
  const { dnsResolver } = ingress.settings;
  const resolver = createResolver(dnsResolver);
  const listServers = async (name: string): Promise<readonly Resolver[]> =>
    dnsResolver === undefined ? await findAuthoritativeServers(resolver, name).catch(() => []) : [resolver];
  const challengeName = `${challengeLabel}.${getValidatedName(writer.row.host)}`;
  // The host's resolver is the fallback, because a firewall may block queries to other nameservers.
  const delegation = await followDelegation(challengeName, async (name) => [
    ...new Set([...(await listServers(name)).slice(0, 2), resolver]),
  ]).catch((error: unknown) => {
    throw createFailure(getErrorMessage(error));
  });
  const value = hashToBase64Url(`${token}.${account.thumbprint}`);
  const stored = writer.row.challengeRecord?.value === value ? writer.row.challengeRecord : undefined;
  // The CA may be reading the stored record, so a failed query must not move that record.
  const name = delegation.isUncertain && stored !== undefined ? stored.name : delegation.name;
  const record = { name, value };
  if (stored?.name !== name) {
    await removeChallenge(context, writer);
    await writer.save({ ...writer.row, challengeRecord: { ...record, createdAt: clock.now() } });
  }
  const subject = `the TXT record ${name}${name === challengeName ? "" : ` (the CNAME target of ${challengeName})`}`;
  try {
    await createDnsProvider(context).addRecord({ ...record, type: "TXT" }, signal);
  } catch (error) {
    const causes = [getErrorMessage(error), ...(delegation.problem === undefined ? [] : [delegation.problem])];
    throw createFailure(`failed to create ${subject}: ${causes.join("; ")}`);
  }
  const read = async (): Promise<boolean> => isPublished(await listServers(name), record);
  if (await poll(context, { read, isDone: Boolean, timeoutMs: tuning.propagationTimeoutMs })) return undefined;
  const fix = `check that the domain is delegated to the DNS provider${delegation.problem === undefined ? "" : `; ${delegation.problem}`}`;
  return { code: "dns-provider", message: `${subject} was created, but is not visible in DNS: ${fix}` };
}

function createFailure(message: string): OrderFailureError {
  return new OrderFailureError({ kind: "error", code: "dns-provider", message });
}

/** Removes the certificate's challenge TXT record, if there is one. A failed removal is retried for a day. */
export async function removeChallenge(context: JobContext, writer: CertificateWriter): Promise<void> {
  const { clock, log, signal } = context;
  const { challengeRecord: record } = writer.row;
  if (record === undefined) return;
  try {
    await createDnsProvider(context).removeRecord({ ...record, type: "TXT" }, signal);
  } catch (error) {
    signal.throwIfAborted();
    log("failed to remove the TXT record of an ACME challenge", { name: record.name, error: getErrorMessage(error) });
    if (clock.now() < record.createdAt + dayMs)
      return await writer.save({
        ...writer.row,
        challengeRecord: { ...record, retryAt: clock.now() + removalRetryMs },
      });
  }
  await writer.save(omit(writer.row, ["challengeRecord"]));
}
