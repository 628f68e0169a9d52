import { backoffDelay } from "../../../../base/backoff.ts";
import type { Random } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { getTaggedName } from "../../../../model/registry/reference.ts";
import { getRequestedService } from "../../../../model/release/hold.ts";
import {
  automaticUpdateAuthor,
  blocksAutomaticUpdate,
  getFollowInterval,
  recordTagCheck,
  type TagCheck,
} from "../../../../model/service/follow.ts";
import type { Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ServiceId } from "../../../../model/shared/id.ts";
import type { Controller, Job, LeaderPort } from "../../../io/controller/controller.ts";

interface FollowPort extends Pick<LeaderPort, "view" | "clock" | "submit" | "log"> {
  readonly random: Pick<Random, "fraction">;
  readonly checkTag: (service: Service, signal: AbortSignal) => Promise<TagCheck>;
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

/** Periodically checks the image tags of services with the label `skein.follow`. */
export function createFollowController(port: FollowPort): Controller {
  // The cast is safe because both rows are from the service table.
  const isFollowing = (row: unknown): boolean => row !== undefined && getFollowInterval(row as Service) !== undefined;
  return {
    name: "tag following",
    watches: ({ table, row }, before) => table === "service" && (isFollowing(row) || isFollowing(before)),
    plan: ({ view }) => ({ jobs: [...view.services()].flatMap((service) => planChecks(port, service) ?? []) }),
  };
}

function planChecks(port: FollowPort, service: Service): Job | undefined {
  try {
    const intervalMs = getFollowInterval(service);
    if (intervalMs === undefined) return undefined;
    const { id, spec } = service;
    return {
      key: getScheduleKey(service, intervalMs),
      repeatMs: retryMs,
      failure: "failed to follow an image tag",
      logFields: { service: spec.Name },
      run: (signal) => followService(port, id, intervalMs, signal),
    };
  } catch {
    return undefined; // The stored service is invalid. The planner quarantines it and reports the problem.
  }
}

/**
 * Returns a key that changes whenever the tag, the interval or the credentials change. A new key restarts the checks,
 * so that a user's fix takes effect without waiting for the backoff.
 */
function getScheduleKey(service: Service, intervalMs: number): string {
  const { id, spec, registryAuth } = getRequestedService(service);
  return JSON.stringify([id, getTaggedName(spec.TaskTemplate.ContainerSpec.Image), intervalMs, registryAuth]);
}

async function followService(port: FollowPort, id: ServiceId, intervalMs: number, signal: AbortSignal): Promise<void> {
  let delayMs = Math.min(intervalMs, firstCheckDelayMs) * port.random.fraction();
  for (let failures = 0; ; ) {
    await port.clock.sleep(delayMs, signal);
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
    { kind: "followTag", ...command, ...(check.kind === "moved" && { by: automaticUpdateAuthor, isAutomatic: true }) },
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
