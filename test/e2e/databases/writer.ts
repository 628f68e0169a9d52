import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

/*
 * Usage: writer.ts HOST PORT [SQL]. Inserts 1, 2, 3, … into the PostgreSQL table `acks`, at up to 200 transactions per
 * second. Reconnects after every error. If the SQL argument is given, each transaction also runs it. For each
 * acknowledged transaction, prints a line with the transaction's number and the time in milliseconds. Exits when
 * standard input closes.
 */

const [host = "", port = "", sql = ""] = process.argv.slice(2);
const intervalMs = 5;
const reconnectMs = 20;
const connectTimeoutMs = 200;
const queryTimeoutMs = 10_000;
let next = 1;

function encode(type: string, body: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(Buffer.byteLength(body) + 4);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

async function writeUntilFailure(): Promise<void> {
  const socket = connect({ host, port: Number(port), noDelay: true, timeout: connectTimeoutMs });
  socket.on("timeout", () => socket.destroy(new Error("timed out")));
  await once(socket, "connect");
  socket.setTimeout(queryTimeoutMs).write(encode("", "\0\x03\0\0user\0postgres\0\0"));
  let received = Buffer.alloc(0);
  let current: number | undefined;
  let sentAt = 0;
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk]);
    while (received.length >= 5 && received.length > received.readInt32BE(1)) {
      const type = received.toString("latin1", 0, 1);
      received = received.subarray(received.readInt32BE(1) + 1);
      if (type === "E") throw new Error("the server reported an error");
      if (type !== "Z") continue;
      if (current !== undefined) console.log(current, Math.round(performance.now()));
      await delay(Math.max(0, sentAt + intervalMs - performance.now()));
      sentAt = performance.now();
      current = next++;
      socket.write(encode("Q", `insert into acks values (${current}); ${sql}\0`));
    }
  }
}

process.stdin.on("end", () => process.exit(0)).resume();
for (;;) {
  await writeUntilFailure().catch(() => undefined);
  await delay(reconnectMs);
}
