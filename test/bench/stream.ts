import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, createServer } from "node:net";

/*
 * Runs one end of a TCP stream. Without arguments, this script is the sender, and writes to one connection as fast as
 * possible. Given an address and a duration, this script is the receiver, and prints a StreamReport.
 */

export interface StreamReport {
  readonly bytes: number;
  readonly seconds: number;
  /** The CPU time of the whole host, because the kernel does most of the work outside any process. */
  readonly cpuSeconds: number;
}

const port = 5_201;
const buffer = Buffer.alloc(1 << 20);
const [host, duration] = process.argv.slice(2);
if (host === undefined) send();
else await receive(host, Number(duration));

function send(): void {
  const server = createServer((socket) => {
    server.close();
    const write = (error?: Error | null): void => void (error ?? socket.write(buffer, write));
    // Ignore the error that occurs when the receiver disconnects at the end of the measurement.
    socket.on("error", () => {});
    write();
  });
  server.listen(port, "0.0.0.0", () => console.log("listening"));
}

async function receive(host: string, seconds: number): Promise<void> {
  let bytes = 0;
  const callback = (count: number): boolean => {
    bytes += count;
    return true;
  };
  const socket = connect({ host, port, onread: { buffer, callback } });
  await once(socket, "connect");
  const [began, busy] = [performance.now(), busySeconds()];
  setTimeout(() => {
    const report: StreamReport = {
      bytes,
      seconds: (performance.now() - began) / 1_000,
      cpuSeconds: busySeconds() - busy,
    };
    console.log(JSON.stringify(report));
    socket.resetAndDestroy();
  }, seconds * 1_000);
}

function busySeconds(): number {
  const [, user, nice, system, , , interrupts, soft] = readFileSync("/proc/stat", "utf8").split(/\s+/, 8);
  return [user, nice, system, interrupts, soft].reduce((sum, ticks) => sum + Number(ticks), 0) / 100;
}
