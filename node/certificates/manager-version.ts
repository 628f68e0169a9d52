import { status } from "@grpc/grpc-js";
import { callOnce } from "../../manager/io/rpc/calls.ts";
import { createAnonymousChannel } from "../../manager/io/rpc/trust.ts";
import { precondition } from "../../model/shared/error.ts";
import { findVersionProblem } from "../../model/shared/supported-versions.ts";
import { isServiceError } from "../../proto/grpc-error.ts";
import { managers } from "../../proto/rpc.ts";

const timeoutMs = 2_000;

/** Throws PRECONDITION if a manager of the cluster with this root CA responds, and its version is too old. */
export async function requireSupportedManagers(addresses: readonly string[], root: string): Promise<void> {
  const results = await Promise.all(addresses.map((address) => isManagerTooOld(address, root)));
  const address = addresses[results.indexOf(true)];
  const problem = address && findVersionProblem(`the manager at ${address}`, undefined);
  if (problem) throw precondition(problem);
}

/** A supported manager denies this call, because it has no certificate. An older manager lacks the method. */
function isManagerTooOld(address: string, root: string): Promise<boolean> {
  const settings = {
    address,
    credentials: createAnonymousChannel(root),
    signal: new AbortController().signal,
    timeoutMs,
  };
  return callOnce(managers.compareGenerations, {}, settings).then(
    () => false,
    (error: unknown) => isServiceError(error) && error.code === status.UNIMPLEMENTED,
  );
}
