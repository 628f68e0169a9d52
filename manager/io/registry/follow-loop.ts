import { backoffDelay } from "../../../base/backoff.ts";
import type { Random } from "../../../base/clock.ts";
import { getErrorMessage, SkeinError } from "../../../base/error.ts";
import { asId, type ServiceId } from "../../../base/id.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { sanitizeText } from "../../../model/parse/node-message.ts";
import { getTaggedName } from "../../../model/registry/reference.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import {
  automaticUpdateAuthor,
  blocksAutomaticUpdate,
  getFollowInterval,
  recordTagCheck,
  type TagCheck,
} from "../../../model/service/follow.ts";
import type { Service } from "../../../model/service/service.ts";
import type { CommittedChange } from "../../api/backend.ts";

export interface FollowPort {
  readonly view: () => View;
  readonly random: Pick<Random, "fraction">;
  readonly checkTag: (service: Service, signal: AbortSignal) => Promise<TagCheck>;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  /** Registers a commit listener. Returns a function that removes the listener. */
  readonly onCommit: (listener: (changes: readonly CommittedChange[]) => void) => () => void;
  readonly log: (message: string, fields: Record<string, unknown>) => void;
  readonly onFatal: (error: unknown) => void;
  readonly signal: AbortSignal;
}

/** The first check runs at a random time within this period, so that a new leader does not send a burst of requests. */
const firstCheckDelayMs = 30_000;
/** The retry delay while a service update is in progress. It is also the initial retry delay after a network error. */
const retryMs = 10_000;
const maxBackoffMs = 3_600_000;
/**
 * The number of consecutive network errors to tolerate before reporting a failure, so that a brief outage causes no
 * alert.
 */
const toleratedFailures = 2;

/**
 * Periodically checks the image tags of services with the label `skein.follow`, until the signal aborts. No timer runs
 * for other services.
 */
export function followTags(port: FollowPort): void {
  if (port.signal.aborted) return;
  const followers = new Map<ServiceId, { readonly key: string; readonly stop: AbortController }>();
  const reconcile = (id: ServiceId): void => {
    const service = port.view().service(id);
    const intervalMs = service && getFollowInterval(service);
    const key = service && intervalMs !== undefined ? getScheduleKey(service, intervalMs) : undefined;
    if (followers.get(id)?.key === key) return;
    followers.get(id)?.stop.abort();
    followers.delete(id);
    if (key === undefined || intervalMs === undefined) return;
    const stop = new AbortController();
    followers.set(id, { key, stop });
    followService(port, id, intervalMs, stop.signal).catch((error: unknown) => {
      if (!stop.signal.aborted) port.onFatal(error);
    });
  };
  const reconcileSafely = (id: ServiceId): void => {
    try {
      reconcile(id);
    } catch {
      // The stored service is invalid. The planner quarantines it and reports the problem.
    }
  };
  const stopListening = port.onCommit((changes) => {
    for (const { change } of changes) if (change.table === "service") reconcileSafely(asId(change.id));
  });
  const stopAll = (): void => {
    stopListening();
    for (const { stop } of followers.values()) stop.abort();
  };
  port.signal.addEventListener("abort", stopAll, { once: true });
  for (const { id } of port.view().services()) reconcileSafely(id);
}

/**
 * Returns a key that changes whenever the tag, the interval or the credentials change. A new key restarts the checks,
 * so that a user's fix takes effect without waiting for the backoff.
 */
function getScheduleKey(service: Service, intervalMs: number): string {
  const { spec, registryAuth } = getRequestedService(service);
  return JSON.stringify([getTaggedName(spec.TaskTemplate.ContainerSpec.Image), intervalMs, registryAuth]);
}

async function followService(port: FollowPort, id: ServiceId, intervalMs: number, signal: AbortSignal): Promise<void> {
  let delayMs = Math.min(intervalMs, firstCheckDelayMs) * port.random.fraction();
  for (let failures = 0; ; ) {
    await wait(delayMs, signal);
    const service = port.view().service(id);
    if (service === undefined) return;
    delayMs = retryMs;
    if (blocksAutomaticUpdate(port.view(), service) || port.view().cluster()?.schedulesSuspendedAt !== undefined)
      continue;
    const reason = await checkAndUpdate(port, service, signal);
    failures = reason === undefined ? 0 : failures + 1;
    delayMs = getDelay(intervalMs, failures, reason) * (0.9 + 0.2 * port.random.fraction());
    if (reason === undefined || (failures <= toleratedFailures && !isRejection(reason))) continue;
    // Do not replace the recorded failure if a network error persists. The error messages contain varying ports and
    // addresses, so storing each new message would cause a write for every check.
    if (service.follow?.failure !== undefined && !isRejection(reason) && failures > toleratedFailures + 1) continue;
    port.log("failed to check an image tag or to update the service", { service: service.spec.Name, error: reason });
    // Ignore errors while storing the failure. The next failed check stores the failure again.
    await submitCheck(port, service, { kind: "failed", reason }, signal).catch(() => undefined);
  }
}

/** Checks the tag, and updates the service if the tag has changed. Returns the reason if either step fails. */
async function checkAndUpdate(port: FollowPort, service: Service, signal: AbortSignal): Promise<string | undefined> {
  try {
    const check = await port.checkTag(service, signal);
    if (check.kind === "failed") return sanitizeText(check.reason.trim());
    await submitCheck(port, service, check, signal);
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    const message = sanitizeText(getErrorMessage(error));
    return error instanceof SkeinError && error.http < 500 ? `the update was rejected: ${message}` : message;
  }
}

async function submitCheck(port: FollowPort, service: Service, check: TagCheck, signal: AbortSignal): Promise<void> {
  if (check.kind !== "moved" && recordTagCheck(service, check, 0) === service.follow) return;
  const command = { id: service.id, image: getRequestedService(service).spec.TaskTemplate.ContainerSpec.Image, check };
  await port.submit(
    { kind: "followTag", ...command, ...(check.kind === "moved" && { by: automaticUpdateAuthor }) },
    signal,
  );
}

/**
 * Returns the delay before the next check. A network error is retried sooner than the normal interval. If the registry
 * rejects the requests, the delay increases with each failure.
 */
function getDelay(intervalMs: number, failures: number, reason: string | undefined): number {
  if (reason === undefined) return intervalMs;
  if (!isRejection(reason)) return Math.min(intervalMs, backoffDelay({ first: retryMs, max: intervalMs }, failures));
  return backoffDelay({ first: intervalMs, max: Math.max(intervalMs, maxBackoffMs) }, failures);
}

/**
 * Whether the registry rejected the request. This matches the error text, because Docker Engine does not pass on the
 * registry's status code.
 */
function isRejection(reason: string): boolean {
  return /unauthorized|denied|credentials|not found|unknown:|too ?many ?requests|rejected/i.test(reason);
}
