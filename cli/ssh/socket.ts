import { Duplex } from "node:stream";
import { terminate } from "./connection.ts";
import { setReferenced } from "./processes.ts";
import { disconnectedExitCode, type SshSession } from "./session.ts";

type Callback = (error?: Error | null) => void;

/**
 * This timeout is shorter than the daemon's keep-alive timeout. Otherwise, the client could send a request just as the
 * daemon closes the connection.
 */
const idleTimeoutMs = 30_000;

/** Presents an SSH session as a socket for node:http. Like a socket, it buffers writes while it is connecting. */
export class SshSocket extends Duplex {
  readonly #controller = new AbortController();
  readonly #sessionPromise: Promise<SshSession>;
  #session: SshSession | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(open: (signal: AbortSignal) => Promise<SshSession>) {
    super();
    // The HTTP agent would reuse an idle socket whose session has ended, and that request would never finish.
    this.once("end", () => this.#idleTimer !== undefined && this.destroy());
    this.#sessionPromise = open(this.#controller.signal);
    this.#sessionPromise.then(
      (session) => this.#attach(session),
      (error: Error) => this.destroy(error),
    );
  }

  override _read(): void {
    this.#session?.process.stdout.resume();
  }

  // Write errors are ignored, because the readable side reports why the session ended.
  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Callback): void {
    this.#sessionPromise.then(({ process }) => process.stdin.write(chunk, () => done()), done);
  }

  override _final(done: Callback): void {
    this.#sessionPromise.then(({ process }) => {
      process.stdin.end();
      done();
    }, done);
  }

  override _destroy(error: Error | null, done: Callback): void {
    clearTimeout(this.#idleTimer);
    this.#controller.abort();
    if (this.#session !== undefined) terminate(this.#session.process);
    done(error);
  }

  /** The HTTP agent calls this method when it reuses the socket. */
  ref(): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = undefined;
    if (this.#session !== undefined) setReferenced(this.#session.process, true);
  }

  /** The HTTP agent calls this method when the socket becomes idle. */
  unref(): void {
    this.#idleTimer = setTimeout(() => this.destroy(), idleTimeoutMs).unref();
    if (this.#session !== undefined) setReferenced(this.#session.process, false);
  }

  // These two methods do nothing, but the HTTP agent requires them. ssh sends its own keepalives.
  setKeepAlive(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  #attach(session: SshSession): void {
    this.#session = session;
    if (this.destroyed) {
      terminate(session.process);
      return;
    }
    const { stdout } = session.process;
    stdout.on("data", (chunk: Buffer) => this.push(chunk) || stdout.pause()).resume();
    // Check the exit code, because it is the only way to distinguish a normal end of the stream from a lost connection.
    void session.exitCode.then((exitCode) => {
      if (exitCode !== disconnectedExitCode) this.push(null);
      else this.destroy(Object.assign(new Error("the SSH connection was lost"), { code: "ECONNRESET" }));
    });
  }
}
