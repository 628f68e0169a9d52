import { randomBytes } from "node:crypto";
import { createSocket, type Socket as Datagrams } from "node:dgram";
import { Socket } from "node:net";
import { getErrorMessage } from "../../../base/error.ts";
import { type Destination, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import { headerBytes, recordTypes } from "../../dns/message.ts";
import { openBoundSocket, runInNamespace } from "../kernel/ffi.ts";

/*
 * Individual probes that send real packets. A probe runs either on the host or in a given network namespace. Probes in
 * a namespace use IPv4.
 */

/** Long enough for the kernel to send three SYNs. */
const probeTimeoutMs = 3_500;
const maxDatagramAttempts = 7;

/** Runs a probe and converts any error into the result's `failure`. */
export async function runProbe(
  probe: Omit<ProbeResult, "failure">,
  work: () => Promise<unknown>,
): Promise<ProbeResult> {
  try {
    await work();
    return probe;
  } catch (error) {
    return { ...probe, failure: describeFailure(error) };
  }
}

function describeFailure(error: unknown): string {
  const code = error instanceof Error && "syscall" in error && "code" in error ? String(error.code) : undefined;
  return code === "ECONNREFUSED" ? probeFailures.refused : (code ?? getErrorMessage(error).slice(0, 300));
}

/** Opens a TCP connection and closes it. */
export async function connectTo({ host, port }: Destination, namespace?: string): Promise<void> {
  // Create the socket in the paused state, because it must not be read before it is connected.
  const socket = new Socket(
    namespace === undefined
      ? {}
      : { fd: runInNamespace(namespace, () => openBoundSocket("stream", 0)), readable: false },
  );
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // After an event loop stall, timers fire before pending I/O is handled. `setImmediate` delays the timeout, so that
  // the probe can still read a response that has already arrived.
  const timer = setTimeout(() => setImmediate(reject, new Error(probeFailures.silent)), probeTimeoutMs);
  try {
    socket.on("error", reject).connect({ host, port }, resolve);
    await promise;
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Resolves if a host responds at the address. Connects to the discard port so that no application is disturbed. */
export async function checkReachable(host: string, namespace: string): Promise<void> {
  await connectTo({ host, port: 9 }, namespace).catch((error: unknown) => {
    if (describeFailure(error) !== probeFailures.refused) throw error;
  });
}

export function openUdpSocket(namespace: string, port: number): Datagrams {
  const fd = runInNamespace(namespace, () => openBoundSocket("datagram", port));
  return createSocket("udp4").bind({ fd });
}

interface DatagramRequest extends Destination {
  readonly namespace?: string | undefined;
  readonly withinMs?: number;
}

/** Resends the datagram until a response arrives or the probe times out. */
export async function exchangeDatagram(
  message: Uint8Array,
  { host, port, namespace, withinMs = probeTimeoutMs }: DatagramRequest,
): Promise<Buffer> {
  const socket =
    namespace === undefined ? createSocket(host.includes(":") ? "udp6" : "udp4") : openUdpSocket(namespace, 0);
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  let timer: NodeJS.Timeout | undefined;
  const send = (triesLeft: number): void => {
    socket.send(message, (error) => error && reject(error));
    timer = setTimeout(
      () => (triesLeft > 1 ? send(triesLeft - 1) : reject(new Error(probeFailures.silent))),
      withinMs / maxDatagramAttempts,
    );
  };
  try {
    socket
      .on("error", reject)
      .on("message", resolve)
      .on("connect", () => send(maxDatagramAttempts))
      .connect(port, host);
    return await promise;
  } finally {
    clearTimeout(timer);
    socket.close();
  }
}

/**
 * Queries a nameserver for a name and returns the number of addresses in the response. An empty name queries the root
 * zone, which has no addresses.
 */
export async function countAddresses(name: string, server: string, namespace?: string): Promise<number> {
  // Sets "recursion desired" and a question count of 1.
  const header = Buffer.concat([randomBytes(2), Buffer.of(1, 0, 0, 1)], headerBytes);
  const labels = (name.match(/[^.]+/g) ?? []).flatMap((label) => [Buffer.of(label.length), Buffer.from(label)]);
  const query = Buffer.concat([header, ...labels, Buffer.of(0, 0, recordTypes.A, 0, 1)]);
  return (await exchangeDatagram(query, { host: server, port: 53, namespace })).readUInt16BE(6);
}
