import { closeSync, openSync } from "node:fs";
import { createRequire } from "node:module";

/*
 * The functions of the C library and of libnftables that Node.js lacks. They are called through koffi, whose package is a prebuilt binary
 * for each processor.
 */

/** A C function. `async` runs it in another thread, for calls that the kernel may keep waiting. */
interface Foreign<Arguments extends readonly unknown[], Result> {
  (...given: Arguments): Result;
  async(...given: [...Arguments, (error: Error | null, result: Result) => void]): void;
}

interface Library {
  func<Arguments extends readonly unknown[], Result>(declaration: string): Foreign<Arguments, Result>;
}

interface Koffi {
  load(path: string | null): Library;
  errno(): number;
  struct(name: string, members: Readonly<Record<string, string>>): unknown;
}

/** What libnftables keeps of one namespace. Only libnftables looks into it. */
export type NftContext = { readonly __kind: "nft" };

let koffi: Koffi | undefined;

function library(path: string | null): Library {
  // The cast is the part of koffi's documented interface that is used here.
  koffi ??= createRequire(import.meta.url)(`@koromix/koffi-linux-${process.arch}`) as Koffi;
  return koffi.load(path);
}

function once<Value>(make: () => Value): () => Value {
  let made: { readonly value: Value } | undefined;
  return () => {
    made ??= { value: make() };
    return made.value;
  };
}

export const c = once(() => {
  const own = library(null);
  koffi?.struct("sock_fprog", { length: "uint16_t", code: "const uint8_t *" });
  return {
    setns: own.func<[number, number], number>("int setns(int file, int type)"),
    socket: own.func<[number, number, number], number>("int socket(int domain, int type, int protocol)"),
    bind: own.func<[number, Uint8Array, number], number>("int bind(int socket, const uint8_t *address, uint32_t size)"),
    setOption: own.func<[number, number, number, Uint8Array, number], number>(
      "int setsockopt(int socket, int level, int name, const uint8_t *value, uint32_t size)",
    ),
    getOption: own.func<[number, number, number, Uint8Array, Uint8Array], number>(
      "int getsockopt(int socket, int level, int name, _Inout_ uint8_t *value, _Inout_ uint8_t *size)",
    ),
    send: own.func<[number, Uint8Array, number, number], number>(
      "long send(int socket, const uint8_t *bytes, size_t size, int flags)",
    ),
    sendTo: own.func<[number, Uint8Array, number, number, Uint8Array, number], number>(
      "long sendto(int socket, const uint8_t *bytes, size_t size, int flags, const uint8_t *address, uint32_t length)",
    ),
    setFilter: own.func<[number, number, number, { length: number; code: Uint8Array }, number], number>(
      "int setsockopt(int socket, int level, int name, const sock_fprog *value, uint32_t size)",
    ),
    recv: own.func<[number, Uint8Array, number, number], number>(
      "long recv(int socket, _Out_ uint8_t *bytes, size_t size, int flags)",
    ),
    ioctl: own.func<[number, number, Uint8Array], number>(
      "int ioctl(int socket, unsigned long request, _Inout_ uint8_t *value)",
    ),
    close: own.func<[number], number>("int close(int file)"),
    unshare: own.func<[number], number>("int unshare(int flags)"),
    mount: own.func<[string, string, null, number, null], number>(
      "int mount(const char *source, const char *target, const char *type, unsigned long flags, const void *data)",
    ),
    unmount: own.func<[string, number], number>("int umount2(const char *path, int flags)"),
  };
});

const nftables = once(() => {
  const own = library("libnftables.so.1");
  return {
    create: own.func<[number], NftContext>("void *nft_ctx_new(uint32_t flags)"),
    free: own.func<[NftContext], void>("void nft_ctx_free(void *context)"),
    keepErrors: own.func<[NftContext], number>("int nft_ctx_buffer_error(void *context)"),
    keepOutput: own.func<[NftContext], number>("int nft_ctx_buffer_output(void *context)"),
    errors: own.func<[NftContext], string>("const char *nft_ctx_get_error_buffer(void *context)"),
    run: own.func<[NftContext, string], number>("int nft_run_cmd_from_buffer(void *context, const char *commands)"),
    hasSharedState: !hasFunction(own, "uint32_t nft_ctx_get_optimize(void *context)"), // New in 1.0.2.
  };
});

function hasFunction(within: Library, declaration: string): boolean {
  try {
    within.func(declaration);
    return true;
  } catch {
    return false;
  }
}

/** A call of the C library failed with that error number. */
class SystemError extends Error {
  override readonly name = "SystemError";
  readonly errno: number;
  constructor(call: string, errno: number) {
    super(`${call}: error ${errno}`);
    this.errno = errno;
  }
}

export function checked(call: string, result: number): number {
  if (result >= 0) return result;
  throw new SystemError(call, koffi?.errno() ?? 0);
}

const ownNamespace = once(() => openSync("/proc/self/ns/net", "r"));
const networkNamespace = 0x40000000;

/**
 * Runs a synchronous job inside a network namespace: what it opens belongs there for good. Only the main thread goes there, and it is back
 * before anything else runs.
 */
export function inside<Result>(namespace: string | undefined, job: () => Result): Result {
  if (namespace === undefined) return job();
  const there = openSync(namespace, "r");
  try {
    return elsewhere(() => checked(`setns ${namespace}`, c().setns(there, networkNamespace)), job);
  } finally {
    closeSync(there);
  }
}

const bindMount = 0x1000;

/** Creates a network namespace, runs `prepare` in it, and mounts it on a file. If that fails, nothing is left of it. */
export function createNamespace(path: string, prepare: () => void): void {
  elsewhere(
    () => checked("unshare", c().unshare(networkNamespace)),
    () => {
      prepare();
      checked(`mount ${path}`, c().mount("/proc/thread-self/ns/net", path, null, bindMount, null));
    },
  );
}

function elsewhere<Result>(enter: () => void, job: () => Result): Result {
  const home = ownNamespace();
  enter();
  try {
    return job();
  } finally {
    if (c().setns(home, networkNamespace) !== 0) process.abort(); // Everything that follows would happen in the wrong namespace.
  }
}

/** A namespace as the kernel takes it for a new interface: an open file. */
export function openNamespace(path: string): { readonly descriptor: number; close(): void } {
  const descriptor = openSync(path, "r");
  return { descriptor, close: () => closeSync(descriptor) };
}

const mallocTrim = once(() => {
  try {
    return library(null).func<[number], number>("int malloc_trim(size_t pad)");
  } catch {
    return undefined; // Only glibc has it.
  }
});

/** Returns the C library's free memory to the kernel, also that between blocks in use. */
export function trimHeap(): void {
  mallocTrim()?.(0);
}

const detach = 2;

/** Unmounts what is mounted at the path, even if it is in use. */
export function unmount(path: string): void {
  checked(`umount ${path}`, c().unmount(path, detach));
}

const closeOnExec = 0o2000000;
const nonBlocking = 0o4000;
const families = { inet: 2, netlink: 16 } as const;
const kinds = { stream: 1, datagram: 2, raw: 3 } as const;

const options = { reuseAddress: [1, 2], explainErrors: [270, 11] } as const;

function setOption(socket: number, [level, name]: readonly [number, number]): void {
  checked("setsockopt", c().setOption(socket, level, name, Uint8Array.of(1, 0, 0, 0), 4));
}

/** A netlink socket of the current namespace; 0 is for links and routes, 4 for sockets, 12 for packet rules and connections. */
export function netlinkSocket(protocol: 0 | 4 | 12): number {
  const socket = checked("socket", c().socket(families.netlink, kinds.raw | closeOnExec, protocol));
  setOption(socket, options.explainErrors);
  return socket;
}

/** Makes a netlink socket receive the kernel's news of these groups. */
export function subscribe(socket: number, groups: number): void {
  const address = new Uint8Array(12);
  const view = new DataView(address.buffer);
  view.setUint16(0, families.netlink, true);
  view.setUint32(8, groups, true);
  checked("bind", c().bind(socket, address, address.length));
}

/** A socket of the current namespace that is bound to a port on all of its IPv4 addresses, for Node.js to serve. */
export function boundSocket(kind: "stream" | "datagram", port: number, host: readonly number[] = []): number {
  const socket = checked("socket", c().socket(families.inet, kinds[kind] | closeOnExec | nonBlocking, 0));
  const address = new Uint8Array(16);
  const view = new DataView(address.buffer);
  view.setUint16(0, families.inet, true);
  view.setUint16(2, port);
  address.set(host, 4);
  try {
    setOption(socket, options.reuseAddress);
    checked(`bind to port ${port}`, c().bind(socket, address, address.length));
  } catch (error) {
    closeSocket(socket);
    throw error;
  }
  return socket;
}

/**
 * The process that has connected to a Unix socket, as it was then. Its pid is 0 if it is in a PID namespace that this process does not see.
 */
export function peerOf(socket: number): { readonly pid: number; readonly uid: number } {
  const [answer, size] = [new Uint8Array(12), Uint8Array.of(12, 0, 0, 0)];
  checked("getsockopt", c().getOption(socket, 1, 17, answer, size));
  const view = new DataView(answer.buffer);
  return { pid: view.getInt32(0, true), uid: view.getUint32(4, true) };
}

/** Sets TCP_MAXSEG. The connections of a listening socket inherit it, and announce it to their other ends. */
export function limitSegments(socket: number, bytes: number): void {
  checked("setsockopt", c().setOption(socket, 6, 2, Uint8Array.of(bytes & 255, bytes >>> 8, 0, 0), 4));
}

const legacyOptions = { info: 64, entries: 65 } as const;

/**
 * Asks the kernel about a table of iptables-legacy, and returns the question with its answer. Returns undefined if the table has changed
 * since the question was made.
 */
export function askLegacyTable(what: keyof typeof legacyOptions, question: Uint8Array): Uint8Array | undefined {
  const socket = checked("socket", c().socket(families.inet, kinds.datagram | closeOnExec, 0));
  try {
    const [answer, size] = [question.slice(), new Uint8Array(4)];
    new DataView(size.buffer).setUint32(0, answer.length, true);
    const result = c().getOption(socket, 0, legacyOptions[what], answer, size);
    if (result < 0 && koffi?.errno() === tryAgain) return undefined;
    checked("getsockopt", result);
    return answer;
  } finally {
    closeSocket(socket);
  }
}

/** Sends in another thread, because the kernel handles netlink requests before it returns, and may have to wait for locks. */
export function send(socket: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    c().send.async(socket, bytes, bytes.length, 0, (error, sent) => {
      if (error !== null) reject(error);
      else if (sent === bytes.length) resolve();
      else reject(new Error(`netlink: sent ${sent} of ${bytes.length} bytes`));
    });
  });
}

const dontWait = 0x40;
const tryAgain = 11;
const overrun = 105;

/** The next packet that has already arrived; undefined if there is none. "lost" means that some were dropped. */
export function receive(socket: number, buffer: Uint8Array): Uint8Array | "lost" | undefined {
  const length = c().recv(socket, buffer, buffer.length, dontWait);
  if (length >= 0) return buffer.subarray(0, length);
  const errno = koffi?.errno() ?? 0;
  if (errno === tryAgain) return undefined;
  if (errno === overrun) return "lost";
  throw new SystemError("recv", errno);
}

/** The name of the interface with that index, in the socket's namespace; undefined if there is none. Takes none of the kernel's locks. */
export function linkNameOf(socket: number, index: number): string | undefined {
  const request = new Uint8Array(40);
  new DataView(request.buffer).setUint32(nameMax, index, true);
  if (c().ioctl(socket, getLinkName, request) !== 0) return undefined;
  return new TextDecoder().decode(request.subarray(0, request.indexOf(0)));
}

const [nameMax, getLinkName] = [16, 0x8910];

/** Waits in another thread for the next packet: the kernel makes the parts of a long list while they are read. */
export function receiveNext(socket: number, buffer: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    c().recv.async(socket, buffer, buffer.length, 0, (error, length) => {
      if (error !== null) reject(error);
      else if (length > 0) resolve(buffer.subarray(0, length));
      else reject(new Error("netlink: the kernel's answer was lost"));
    });
  });
}

export function closeSocket(socket: number): void {
  c().close(socket);
}

/** Closes a netlink socket in another thread, because the kernel first waits until deleted packet rules are out of use. */
export function closeLater(socket: number): Promise<void> {
  return new Promise((resolve) => c().close.async(socket, () => resolve()));
}

/*
 * In libnftables 0.9.8 to 1.0.0, every new context replaces a global table, and freeing any context frees that table. A second free in a row
 * corrupts the heap. So each free is followed by the creation of a placeholder context, which the next real context replaces.
 */
const placeholders: NftContext[] = [];
/** With any flag, those versions open no socket. */
const withoutSocket = 1;

/** A connection of libnftables to the current namespace. No other call of libnftables may be running. */
export function createNft(): NftContext {
  const { create, free, keepErrors, keepOutput } = nftables();
  const placeholder = placeholders.pop();
  if (placeholder !== undefined) free(placeholder);
  const context = create(0);
  keepErrors(context);
  keepOutput(context);
  return context;
}

/** Runs the commands as one transaction, in another thread. Resolves to the errors; "" if there are none. */
export function runNft(context: NftContext, commands: string): Promise<string> {
  const { run, errors } = nftables();
  return new Promise((resolve, reject) => {
    run.async(context, commands, (error, result) => {
      if (error !== null) reject(error);
      else resolve(result === 0 ? "" : errors(context) || "nft failed without a reason");
    });
  });
}

/** Frees the connection in another thread, for the reason given at closeLater. */
export async function freeNft(context: NftContext): Promise<void> {
  const { create, free, hasSharedState } = nftables();
  await new Promise((resolve) => free.async(context, resolve));
  if (hasSharedState) placeholders.push(create(withoutSocket));
}
