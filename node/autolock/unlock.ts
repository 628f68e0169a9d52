import { randomBytes } from "node:crypto";
import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import { createProof, fingerprintUnlockKey, unseal } from "../../manager/ca/io/seal.ts";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import { createAnonymousChannel } from "../../manager/io/rpc/trust.ts";
import { type ErrorCode, SkeinError } from "../../model/shared/error.ts";
import type { skein } from "../../proto/gen/skein.js";
import { fromServiceError } from "../../proto/grpc-error.ts";
import { authority } from "../../proto/rpc.ts";
import type { Logger } from "../log.ts";
import { type Identity, type LockedIdentity, unlockIdentity } from "../state/identity.ts";

const responseTimeoutMs = 5_000;
const retryMs = 100;
const nonceBytes = 32;

/** The error codes that managers return for a wrong key. */
const wrongKeyCodes: readonly ErrorCode[] = ["FORBIDDEN", "NOT_FOUND"];

interface UnlockOptions {
  /** Addresses of the swarm's managers. */
  readonly managers: readonly string[];
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/**
 * Decrypts the identity of a locked manager. `unlockKey` may be the swarm's newest key while the identity is still
 * encrypted with an older key. In that case, the function fetches the older key from another manager. Throws
 * BAD_REQUEST for a malformed key, and UNAUTHENTICATED for a wrong key.
 */
export async function decryptLockedIdentity(
  identity: LockedIdentity,
  unlockKey: string,
  options: UnlockOptions,
): Promise<Identity> {
  const name = fingerprintUnlockKey(unlockKey);
  if (name === identity.locked.by) return decryptIdentity(identity, unlockKey);
  const responses = await fetchPreviousKey(identity, unlockKey, options);
  const [previousKey] = responses.flatMap(({ key = [] }) => key);
  if (previousKey !== undefined) return decryptIdentity(identity, previousKey);
  const removalError = responses.find(({ rejection }) => rejection?.code === "CONFLICT")?.rejection;
  if (removalError !== undefined) throw removalError;
  const unresponsiveCount = responses.filter(
    ({ rejection }) => rejection === undefined || !wrongKeyCodes.includes(rejection.code),
  ).length;
  const hint = "If the key was rotated while this manager was down, enter the previous key";
  const suffix =
    unresponsiveCount === 0 ? "" : `. ${hint} (${unresponsiveCount} of the other managers did not respond)`;
  throw new SkeinError("UNAUTHENTICATED", { reason: `swarm could not be unlocked: invalid key provided${suffix}` });
}

function decryptIdentity(identity: LockedIdentity, unlockKey: string): Identity {
  const found = unlockIdentity(identity, unlockKey);
  if (found !== undefined) return found;
  throw new SkeinError("UNKNOWN", {
    reason: "the unlock key is correct, but identity.json is corrupt: leave the swarm with --force, then join again",
  });
}

interface PreviousKeyResponse {
  readonly key?: string;
  readonly rejection?: SkeinError;
}

/**
 * Queries all managers, because a partitioned manager may not have the newest unlock key. Returns as soon as any
 * manager provides the previous key.
 */
async function fetchPreviousKey(
  identity: LockedIdentity,
  unlockKey: string,
  { managers, log, signal }: UnlockOptions,
): Promise<readonly PreviousKeyResponse[]> {
  const credentials = createAnonymousChannel(identity.root);
  const { nodeId, locked, advertiseAddress } = identity;
  const query = async (address: string): Promise<PreviousKeyResponse> => {
    const request = buildPreviousKeyRequest(nodeId, locked.by, unlockKey);
    const settings = { address, credentials, signal, timeoutMs: responseTimeoutMs };
    try {
      const { sealed } = await callOnce(authority.formerKey, request, settings);
      const key = unseal(Buffer.from(sealed ?? []).toString(), unlockKey, "a former unlock key");
      return key === undefined ? {} : { key };
    } catch (error) {
      signal.throwIfAborted();
      const rejection = fromServiceError(error);
      log.info("failed to fetch the previous unlock key from a manager", {
        address,
        error: getErrorMessage(rejection),
      });
      return rejection instanceof SkeinError ? { rejection } : {};
    }
  };
  const responses = managers.filter((address) => address !== advertiseAddress).map(query);
  const successes = responses.map(async (pending) => {
    const response = await pending;
    if (response.key === undefined) throw new Error("the manager returned no key");
    return [response];
  });
  return await Promise.any(successes).catch(() => Promise.all(responses));
}

/**
 * Waits a few seconds for the other managers to encrypt their state with a new unlock key. Otherwise, after a power
 * failure, some managers might reject the key that the user was just shown. Each manager is polled with a request that
 * proves knowledge of the new key. A manager accepts the request only after it has switched to that key.
 */
export async function waitForManagersToLock(identity: Identity, unlockKey: string, log: Logger): Promise<void> {
  const { nodeId, root, managers, advertiseAddress } = identity;
  const settings = {
    credentials: createAnonymousChannel(root),
    signal: AbortSignal.timeout(responseTimeoutMs),
    timeoutMs: responseTimeoutMs,
  };
  const request = buildPreviousKeyRequest(nodeId, fingerprintUnlockKey(unlockKey), unlockKey);
  const waitForManager = async (address: string): Promise<void> => {
    try {
      await wait(retryMs, settings.signal); // Wait before the first attempt too. Asking too early wastes time, because a manager that is not ready takes a full second to reject the request.
      await callOnce(authority.formerKey, request, { ...settings, address });
    } catch (cause) {
      const error = fromServiceError(cause);
      if (error instanceof SkeinError && ["FORBIDDEN", "BUSY"].includes(error.code))
        return await waitForManager(address);
      log.warn("a manager's disk may still be locked with the previous key", {
        address,
        error: getErrorMessage(error),
      });
    }
  };
  await Promise.all(managers.filter((address) => address !== advertiseAddress).map(waitForManager));
}

function buildPreviousKeyRequest(
  nodeId: string,
  lockedBy: string,
  unlockKey: string,
): skein.v1.FormerKeyRequest.$Properties {
  const challenge = { nodeId, lockedBy, nonce: randomBytes(nonceBytes) };
  return { ...challenge, proof: createProof(unlockKey, challenge) };
}
