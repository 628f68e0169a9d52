/**
 * The listening sockets that systemd passes to this process through socket activation; see sd_listen_fds(3). The
 * sockets stay open while skeind restarts. New connections are therefore queued, and containers that mount a socket
 * file do not have to be restarted.
 */
export class ActivatedSocket {
  #next = firstFd;
  readonly #end: number;

  constructor(environment: Readonly<Record<string, string | undefined>>, pid: number) {
    // The environment variables may have been inherited from a parent process, so check that LISTEN_PID is this
    // process's PID.
    const isForThisProcess = environment["LISTEN_PID"] === `${pid}`;
    this.#end = firstFd + (isForThisProcess ? Number(environment["LISTEN_FDS"]) || 0 : 0);
  }

  /**
   * Returns the next socket. Each socket is returned only once, because two servers cannot share a socket. The order
   * matches the unit file: first the full API socket, then the read-only socket. Returns undefined if no socket is left
   * or socket activation is not in use.
   */
  take(): { readonly fd: number } | undefined {
    if (this.#next >= this.#end) return undefined;
    this.#next += 1;
    return { fd: this.#next - 1 };
  }
}

const firstFd = 3;
