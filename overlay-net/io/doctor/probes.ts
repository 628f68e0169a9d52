import { randomBytes } from "node:crypto";
import { createSocket, type Socket as Datagrams } from "node:dgram";
import { Socket } from "node:net";
import { getErrorMessage } from "../../../base/error.ts";
import { type Destination, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import { headerBytes, recordTypes } from "../../dns-message.ts";
import { boundSocket, inside } from "../kernel/foreign.ts";

/* Single tests with real packets. They are sent from the host, or by IPv4 from the network namespace at a path. */

/** Long enough for the kernel to ask for a connection three times. */
const patienceMs = 3_500;
const datagramTries = 7;

/** Runs a probe, and tells its error as the failure. */
export async function attempt(probe: Omit<ProbeResult, "failure">, work: () => Promise<unknown>): Promise<ProbeResult> {
  try {
    await work();
    return probe;
  } catch (error) {
    return { ...probe, failure: failureOf(error) };
  }
}

function failureOf(error: unknown): string {
  const code = error instanceof Error && "syscall" in error && "code" in error ? String(error.code) : undefined;
  return code === "ECONNREFUSED" ? probeFailures.refused : (code ?? getErrorMessage(error).slice(0, 300));
}

/** Opens a TCP connection and closes it. */
export async function connectTo({ host, port }: Destination, namespace?: string): Promise<void> {
  // A socket that is not connected yet must not be read.
  const socket = new Socket(
    namespace === undefined ? {} : { fd: inside(namespace, () => boundSocket("stream", 0)), readable: false },
  );
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // After a busy moment of this process, timers run before answers are read.
  const timer = setTimeout(() => setImmediate(reject, new Error(probeFailures.silent)), patienceMs);
  try {
    socket.on("error", reject).connect({ host, port }, resolve);
    await promise;
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Resolves if a kernel answers at the address. It is asked for the discard port, so that no program is disturbed. */
export async function reach(host: string, namespace: string): Promise<void> {
  await connectTo({ host, port: 9 }, namespace).catch((error: unknown) => {
    if (failureOf(error) !== probeFailures.refused) throw error;
  });
}

export function datagramsIn(namespace: string, port: number): Datagrams {
  const fd = inside(namespace, () => boundSocket("datagram", port));
  return createSocket("udp4").bind({ fd });
}

interface Exchange extends Destination {
  readonly namespace?: string | undefined;
  readonly withinMs?: number;
}

/** Sends the datagram again and again until one comes back. */
export async function exchange(
  message: Uint8Array,
  { host, port, namespace, withinMs = patienceMs }: Exchange,
): Promise<Buffer> {
  const socket =
    namespace === undefined ? createSocket(host.includes(":") ? "udp6" : "udp4") : datagramsIn(namespace, 0);
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  let timer: NodeJS.Timeout | undefined;
  const send = (left: number): void => {
    socket.send(message, (error) => error && reject(error));
    timer = setTimeout(
      () => (left > 1 ? send(left - 1) : reject(new Error(probeFailures.silent))),
      withinMs / datagramTries,
    );
  };
  try {
    socket
      .on("error", reject)
      .on("message", resolve)
      .on("connect", () => send(datagramTries))
      .connect(port, host);
    return await promise;
  } finally {
    clearTimeout(timer);
    socket.close();
  }
}

/** Asks a nameserver for the addresses of a name, and returns how many there are. "" is the root, which has none. */
export async function countAddresses(name: string, server: string, namespace?: string): Promise<number> {
  const header = Buffer.concat([randomBytes(2), Buffer.of(1, 0, 0, 1)], headerBytes); // Recursion is desired, for one question.
  const labels = (name.match(/[^.]+/g) ?? []).flatMap((label) => [Buffer.of(label.length), Buffer.from(label)]);
  const query = Buffer.concat([header, ...labels, Buffer.of(0, 0, recordTypes.A, 0, 1)]);
  return (await exchange(query, { host: server, port: 53, namespace })).readUInt16BE(6);
}
