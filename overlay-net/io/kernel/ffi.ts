import { closeSync, openSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";

/*
 * FFI bindings for the libc and libnftables functions that Node.js lacks. The bindings use the koffi package, which
 * ships a prebuilt binary for each CPU architecture.
 */

/** A C function. Its `async` method runs the function in a worker thread, and is meant for calls that may block. */
interface NativeFunction<Arguments extends readonly unknown[], Result> {
  (...args: Arguments): Result;
  async(...args: [...Arguments, (error: Error | null, result: Result) => void]): void;
}

interface Library {
  func<Arguments extends readonly unknown[], Result>(declaration: string): NativeFunction<Arguments, Result>;
}

interface Koffi {
  load(path: string | null): Library;
  errno(): number;
  struct(name: string, members: Readonly<Record<string, string>>): unknown;
}

/** An opaque libnftables context for one network namespace. */
export type NftContext = { readonly __kind: "nft" };

let koffi: Koffi | undefined;

function loadLibrary(path: string | null): Library {
  // The cast covers the subset of koffi's documented API that is used here.
  koffi ??= createRequire(import.meta.url)(`@koromix/koffi-linux-${process.arch}`) as Koffi;
  return koffi.load(path);
}

function lazy<Value>(make: () => Value): () => Value {
  let cached: { readonly value: Value } | undefined;
  return () => {
    cached ??= { value: make() };
    return cached.value;
  };
}

export const libc = lazy(() => {
  const lib = loadLibrary(null);
  koffi?.struct("sock_fprog", { length: "uint16_t", code: "const uint8_t *" });
  return {
    setns: lib.func<[number, number], number>("int setns(int file, int type)"),
    socket: lib.func<[number, number, number], number>("int socket(int domain, int type, int protocol)"),
    bind: lib.func<[number, Uint8Array, number], number>("int bind(int socket, const uint8_t *address, uint32_t size)"),
    setOption: lib.func<[number, number, number, Uint8Array, number], number>(
      "int setsockopt(int socket, int level, int name, const uint8_t *value, uint32_t size)",
    ),
    getOption: lib.func<[number, number, number, Uint8Array, Uint8Array], number>(
      "int getsockopt(int socket, int level, int name, _Inout_ uint8_t *value, _Inout_ uint8_t *size)",
    ),
    send: lib.func<[number, Uint8Array, number, number], number>(
      "long send(int socket, const uint8_t *bytes, size_t size, int flags)",
    ),
    sendTo: lib.func<[number, Uint8Array, number, number, Uint8Array, number], number>(
      "long sendto(int socket, const uint8_t *bytes, size_t size, int flags, const uint8_t *address, uint32_t length)",
    ),
    setFilter: lib.func<[number, number, number, { length: number; code: Uint8Array }, number], number>(
      "int setsockopt(int socket, int level, int name, const sock_fprog *value, uint32_t size)",
    ),
    recv: lib.func<[number, Uint8Array, number, number], number>(
      "long recv(int socket, _Out_ uint8_t *bytes, size_t size, int flags)",
    ),
    ioctl: lib.func<[number, number, Uint8Array], number>(
      "int ioctl(int socket, unsigned long request, _Inout_ uint8_t *value)",
    ),
    getInterfaces: lib.func<[Uint8Array], number>("int getifaddrs(_Out_ uint8_t *list)"),
    freeInterfaces: lib.func<[bigint], void>("void freeifaddrs(uintptr_t list)"),
    copy: lib.func<[Uint8Array, bigint, number], void>("void memcpy(_Out_ uint8_t *to, uintptr_t from, size_t size)"),
    stringLength: lib.func<[bigint], number>("size_t strlen(uintptr_t text)"),
    close: lib.func<[number], number>("int close(int file)"),
    syscall: lib.func<[number, number, number, number], number>(
      "long syscall(long number, long first, long second, long third)",
    ),
    unshare: lib.func<[number], number>("int unshare(int flags)"),
    mount: lib.func<[string, string, null, number, null], number>(
      "int mount(const char *source, const char *target, const char *type, unsigned long flags, const void *data)",
    ),
    unmount: lib.func<[string, number], number>("int umount2(const char *path, int flags)"),
  };
});

/** Copies memory that a C function has allocated. */
export function readMemory(pointer: bigint, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  libc().copy(bytes, pointer, length);
  return bytes;
}

export function readString(pointer: bigint): string {
  return new TextDecoder().decode(readMemory(pointer, libc().stringLength(pointer)));
}

const nftables = lazy(() => {
  const lib = loadLibrary("libnftables.so.1");
  return {
    create: lib.func<[number], NftContext>("void *nft_ctx_new(uint32_t flags)"),
    free: lib.func<[NftContext], void>("void nft_ctx_free(void *context)"),
    keepErrors: lib.func<[NftContext], number>("int nft_ctx_buffer_error(void *context)"),
    keepOutput: lib.func<[NftContext], number>("int nft_ctx_buffer_output(void *context)"),
    errors: lib.func<[NftContext], string>("const char *nft_ctx_get_error_buffer(void *context)"),
    run: lib.func<[NftContext, string], number>("int nft_run_cmd_from_buffer(void *context, const char *commands)"),
    hasSharedState: !hasFunction(lib, "uint32_t nft_ctx_get_optimize(void *context)"), // Tests for a function that was added in libnftables 1.0.2. If the function is missing, the library is older.
  };
});

function hasFunction(lib: Library, declaration: string): boolean {
  try {
    lib.func(declaration);
    return true;
  } catch {
    return false;
  }
}

/** A libc call failed with the given errno. */
class SystemError extends Error {
  override readonly name = "SystemError";
  readonly errno: number;
  constructor(call: string, errno: number) {
    super(`${call}: error ${errno}`);
    this.errno = errno;
  }
}

export function checkResult(call: string, result: number): number {
  if (result >= 0) return result;
  throw new SystemError(call, koffi?.errno() ?? 0);
}

const getOwnNamespace = lazy(() => openSync("/proc/self/ns/net", "r"));
const networkNamespaceFlag = 0x40000000;

/**
 * Runs a synchronous job inside a network namespace. Sockets that the job opens stay in that namespace. Only the main
 * thread switches namespaces, and it switches back before any other code runs.
 */
export function runInNamespace<Result>(namespace: string | undefined, job: () => Result): Result {
  if (namespace === undefined) return job();
  const target = openSync(namespace, "r");
  try {
    return switchNamespace(() => checkResult(`setns ${namespace}`, libc().setns(target, networkNamespaceFlag)), job);
  } finally {
    closeSync(target);
  }
}

const bindMountFlag = 0x1000;

/**
 * Creates a network namespace, runs `prepare` inside it, and mounts the namespace on a file. On failure, the namespace
 * is discarded.
 */
export function createNamespace(path: string, prepare: () => void): void {
  switchNamespace(
    () => checkResult("unshare", libc().unshare(networkNamespaceFlag)),
    () => {
      prepare();
      checkResult(`mount ${path}`, libc().mount("/proc/thread-self/ns/net", path, null, bindMountFlag, null));
    },
  );
}

function switchNamespace<Result>(enter: () => void, job: () => Result): Result {
  const originalNamespace = getOwnNamespace();
  enter();
  try {
    return job();
  } finally {
    // Continuing after this failure would run all later code in the wrong network namespace.
    if (libc().setns(originalNamespace, networkNamespaceFlag) !== 0) process.abort();
  }
}

/**
 * Opens a file descriptor for a namespace. The kernel needs such a descriptor to create an interface in that namespace.
 */
export function openNamespace(path: string): { readonly descriptor: number; close(): void } {
  const descriptor = openSync(path, "r");
  return { descriptor, close: () => closeSync(descriptor) };
}

const mallocTrim = lazy(() => {
  try {
    return loadLibrary(null).func<[number], number>("int malloc_trim(size_t pad)");
  } catch {
    return undefined; // malloc_trim exists only in glibc.
  }
});

/** Releases unused malloc memory to the kernel, including unused pages between allocated blocks. */
export function trimHeap(): void {
  mallocTrim()?.(0);
}

const detachFlag = 2;

/** Lazily unmounts the path, even if it is in use. */
export function unmount(path: string): void {
  checkResult(`umount ${path}`, libc().unmount(path, detachFlag));
}

const closeOnExecFlag = 0o2000000;
const nonBlockingFlag = 0o4000;
const families = { inet: 2, netlink: 16 } as const;
const kinds = { stream: 1, datagram: 2, raw: 3 } as const;

const options = { reuseAddress: [1, 2], explainErrors: [270, 11] } as const;

function setOption(socket: number, [level, name]: readonly [number, number]): void {
  checkResult("setsockopt", libc().setOption(socket, level, name, Uint8Array.of(1, 0, 0, 0), 4));
}

/**
 * Opens a netlink socket in the current namespace. Protocol 0 is for links and routes, 4 for socket diagnostics, and 12
 * for netfilter.
 */
export function openNetlinkSocket(protocol: 0 | 4 | 12): number {
  const socket = checkResult("socket", libc().socket(families.netlink, kinds.raw | closeOnExecFlag, protocol));
  setOption(socket, options.explainErrors);
  return socket;
}

/** Subscribes a netlink socket to the given multicast groups. */
export function subscribe(socket: number, groups: number): void {
  const address = new Uint8Array(12);
  const view = new DataView(address.buffer);
  view.setUint16(0, families.netlink, true);
  view.setUint32(8, groups, true);
  checkResult("bind", libc().bind(socket, address, address.length));
}

/**
 * Opens and binds an IPv4 socket in the current namespace, so that Node.js can use the socket. Binds to all addresses
 * by default.
 */
export function openBoundSocket(kind: "stream" | "datagram", port: number, host: readonly number[] = []): number {
  const socket = checkResult(
    "socket",
    libc().socket(families.inet, kinds[kind] | closeOnExecFlag | nonBlockingFlag, 0),
  );
  const address = new Uint8Array(16);
  const view = new DataView(address.buffer);
  view.setUint16(0, families.inet, true);
  view.setUint16(2, port);
  address.set(host, 4);
  try {
    setOption(socket, options.reuseAddress);
    checkResult(`bind to port ${port}`, libc().bind(socket, address, address.length));
  } catch (error) {
    closeSocket(socket);
    throw error;
  }
  return socket;
}

/**
 * Returns the credentials that a Unix socket's peer had when it connected. The PID is 0 if the peer's PID namespace is
 * not visible to this process.
 */
export function getPeerCredentials(socket: number): { readonly pid: number; readonly uid: number } {
  const [result, size] = [new Uint8Array(12), Uint8Array.of(12, 0, 0, 0)];
  checkResult("getsockopt", libc().getOption(socket, 1, 17, result, size));
  const view = new DataView(result.buffer);
  return { pid: view.getInt32(0, true), uid: view.getUint32(4, true) };
}

/** Sets TCP_MAXSEG. Accepted connections inherit it from the listening socket and advertise it to their peers. */
export function setMaxSegmentSize(socket: number, bytes: number): void {
  checkResult("setsockopt", libc().setOption(socket, 6, 2, Uint8Array.of(bytes & 255, bytes >>> 8, 0, 0), 4));
}

const legacyTableSocketOptions = { info: 64, entries: 65 } as const;

/**
 * Queries an iptables-legacy table and returns the filled-in request buffer. Returns undefined if the table changed
 * after the request was built.
 */
export function queryLegacyTable(
  option: keyof typeof legacyTableSocketOptions,
  request: Uint8Array,
): Uint8Array | undefined {
  const socket = checkResult("socket", libc().socket(families.inet, kinds.datagram | closeOnExecFlag, 0));
  try {
    const [answer, size] = [request.slice(), new Uint8Array(4)];
    new DataView(size.buffer).setUint32(0, answer.length, true);
    const result = libc().getOption(socket, 0, legacyTableSocketOptions[option], answer, size);
    if (result < 0 && koffi?.errno() === eagain) return undefined;
    checkResult("getsockopt", result);
    return answer;
  } finally {
    closeSocket(socket);
  }
}

/** Sends from a worker thread, because the kernel handles netlink requests synchronously and may block on locks. */
export function send(socket: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    libc().send.async(socket, bytes, bytes.length, 0, (error, sent) => {
      if (error !== null) reject(error);
      else if (sent === bytes.length) resolve();
      else reject(new Error(`netlink: sent ${sent} of ${bytes.length} bytes`));
    });
  });
}

const dontWaitFlag = 0x40;
const eagain = 11;
const enobufs = 105;

/**
 * Receives a packet without blocking. Returns undefined if no packet is waiting, or "lost" if the kernel has dropped
 * packets.
 */
export function receive(socket: number, buffer: Uint8Array): Uint8Array | "lost" | undefined {
  const length = libc().recv(socket, buffer, buffer.length, dontWaitFlag);
  if (length >= 0) return buffer.subarray(0, length);
  const errno = koffi?.errno() ?? 0;
  if (errno === eagain) return undefined;
  if (errno === enobufs) return "lost";
  throw new SystemError("recv", errno);
}

/**
 * Returns the name of the interface with this index, or undefined if the socket's namespace has no such interface.
 * Takes no kernel locks.
 */
export function queryLinkName(socket: number, index: number): string | undefined {
  const request = new Uint8Array(40);
  new DataView(request.buffer).setUint32(nameMax, index, true);
  if (libc().ioctl(socket, getLinkName, request) !== 0) return undefined;
  return new TextDecoder().decode(request.subarray(0, request.indexOf(0)));
}

const [nameMax, getLinkName] = [16, 0x8910];

/**
 * Receives the next packet in a worker thread. The call can be slow, because the kernel generates each part of a long
 * dump only when that part is read.
 */
export function receiveNext(socket: number, buffer: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    libc().recv.async(socket, buffer, buffer.length, 0, (error, length) => {
      if (error !== null) reject(error);
      else if (length > 0) resolve(buffer.subarray(0, length));
      else reject(new Error("netlink: the kernel's response was lost"));
    });
  });
}

export function closeSocket(socket: number): void {
  libc().close(socket);
}

/**
 * Closes a netlink socket in a worker thread, because the kernel blocks until deleted nftables rules are no longer in
 * use.
 */
export function closeAsync(socket: number): Promise<void> {
  return new Promise((resolve) => libc().close.async(socket, () => resolve()));
}

/*
 * Works around a bug in libnftables 0.9.8 to 1.0.0. All contexts share one global table. Creating a context allocates a
 * new table, and freeing any context frees the current table. Freeing two contexts in a row therefore corrupts the
 * heap. The workaround creates a placeholder context each time a context is freed. The placeholder is freed just before
 * the next real context is created.
 */
const placeholderContexts: NftContext[] = [];
/** libnftables 0.9.8 to 1.0.0 opens no socket if a context is created with any non-zero flag. */
const noSocketFlag = 1;

/** Creates a libnftables context in the current namespace. No other libnftables call may be running. */
export function createNft(): NftContext {
  const { create, free, keepErrors, keepOutput } = nftables();
  const placeholder = placeholderContexts.pop();
  if (placeholder !== undefined) free(placeholder);
  const context = create(0);
  setCloseOnExecOnAllDescriptors();
  keepErrors(context);
  keepOutput(context);
  return context;
}

const closeRange = { syscall: 436, lastDescriptor: 0x7fffffff, setCloseOnExec: 4 } as const;
const ioctlCloseOnExec = 0x5451;

/**
 * Sets close-on-exec on all file descriptors except stdin, stdout and stderr. libnftables does not set this flag on its
 * socket, and does not expose the socket. Without the flag, a child process that outlives skeind (such as HAProxy)
 * would inherit the socket. The socket's network namespace and nftables tables would then stay alive.
 */
function setCloseOnExecOnAllDescriptors(): void {
  const { syscall, ioctl } = libc();
  if (syscall(closeRange.syscall, 3, closeRange.lastDescriptor, closeRange.setCloseOnExec) === 0) return;
  // Fall back to one ioctl per descriptor, because close_range(2) supports CLOSE_RANGE_CLOEXEC only since Linux 5.11.
  // The ioctl fails only if the descriptor has just been closed.
  for (const descriptor of readdirSync("/proc/self/fd").map(Number))
    if (descriptor > 2) ioctl(descriptor, ioctlCloseOnExec, new Uint8Array(1));
}

/** Runs the commands as one transaction in a worker thread. Resolves to the error output, or "" on success. */
export function runNft(context: NftContext, commands: string): Promise<string> {
  const { run, errors } = nftables();
  return new Promise((resolve, reject) => {
    run.async(context, commands, (error, result) => {
      if (error !== null) return reject(error);
      if (result !== 0) return resolve(errors(context) || "nft failed without an error message");
      releaseCache(context);
      resolve("");
    });
  });
}

/**
 * Frees the context's copy of the ruleset, which takes 512 kB for each table and is outdated after any transaction.
 * libnftables has no function for this, but frees the copy whenever a script fails. A syntax error starts no
 * transaction. Freeing the whole context instead would block for about 10 ms after each change, in the kernel.
 */
function releaseCache(context: NftContext): void {
  const { run, errors } = nftables();
  run(context, "!");
  errors(context); // Reading the error output clears it.
}

/**
 * Frees the context in a worker thread, because the kernel blocks until deleted nftables rules are no longer in use.
 */
export async function freeNft(context: NftContext): Promise<void> {
  const { create, free, hasSharedState } = nftables();
  await new Promise((resolve) => free.async(context, resolve));
  if (hasSharedState) placeholderContexts.push(create(noSocketFlag));
}
