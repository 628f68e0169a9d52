import { get, type IncomingMessage, type RequestOptions } from "node:http";
import { withTimeout } from "../../../../../base/io/with-timeout.ts";
import { isIpv6 } from "../../../../../base/ip/address.ts";
import type { AddressProbe } from "../diagnosis.ts";

export interface ProbeRequest {
  readonly host: string;
  readonly port: number;
  readonly token: string;
  readonly thumbprint: string;
}

const timeoutMs = 5_000;

/** Whether the address is unspecified, link-local, multicast or IPv4-mapped, and so cannot belong to an ingress node. */
export function isUnusableAddress(address: string): boolean {
  return /^(0\.|169\.254\.|2(2[4-9]|[3-5]\d)\.|::$|::ffff:|fe[89ab].:|ff..:)/i.test(address);
}

/**
 * Fetches a challenge response from one address, as the CA would. It connects directly, ignoring any HTTP proxy
 * configured on this host.
 */
export async function probeAddress(address: string, request: ProbeRequest, signal: AbortSignal): Promise<AddressProbe> {
  if (isUnusableAddress(address)) return { address, outcome: "unusable" };
  try {
    return await withTimeout(timeoutMs, signal, (deadline) => fetchToken(address, request, deadline));
  } catch (error) {
    signal.throwIfAborted();
    const { code = "" } = error as NodeJS.ErrnoException;
    const lacksIpv6 = isIpv6(address) && ["ENETUNREACH", "EADDRNOTAVAIL", "EAFNOSUPPORT"].includes(code);
    return { address, outcome: lacksIpv6 ? "unknown" : "unreachable" };
  }
}

async function fetchToken(address: string, request: ProbeRequest, signal: AbortSignal): Promise<AddressProbe> {
  const { host, port, token, thumbprint } = request;
  const path = `/.well-known/acme-challenge/${token}`;
  const { status, body } = await fetchDirectly({ host: address, port, path, headers: { host } }, signal);
  const isExpected = status === 200 && body === `${token}.${thumbprint}`;
  return isExpected ? { address, outcome: "ok" } : { address, outcome: "other-server", status };
}

/** Sends a GET request on a new connection, and returns the start of the response. */
export async function fetchDirectly(
  options: RequestOptions,
  signal: AbortSignal,
): Promise<{ readonly status: number; readonly body: string }> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ ...options, agent: false, signal }, resolve).on("error", reject);
  });
  let body = "";
  for await (const part of response as AsyncIterable<Buffer>) {
    body += part.toString("latin1");
    if (body.length > 1024) break;
  }
  return { status: response.statusCode ?? 0, body: body.trim() };
}
