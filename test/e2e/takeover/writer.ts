import { get } from "node:http";
import { setTimeout } from "node:timers/promises";

/*
 * Runs on the client host, and writes one value after another until its standard input closes. Prints "TIME VALUE" for
 * each acknowledged write. Usage: node writer.ts URL
 */

const [url = ""] = process.argv.slice(2);
process.stdin.on("end", () => process.exit(0)).resume();

for (let value = 1; ; value += 1) {
  if (await write(value)) console.log(`${Date.now()} ${value}`);
  await setTimeout(50);
}

function write(value: number): Promise<boolean> {
  return new Promise((resolve) => {
    const call = get(`${url}?${value}`, { agent: false, signal: AbortSignal.timeout(3_000) }, (response) => {
      let body = "";
      response.on("data", (chunk: Buffer) => {
        body += chunk;
      });
      response.on("close", () => resolve(/^\d+\n$/.test(body)));
    });
    // The retransmission of a dropped SYN must not count as downtime.
    call.on("socket", (socket) => {
      socket.setTimeout(250, () => socket.connecting && call.destroy());
    });
    call.on("error", () => resolve(false));
  });
}
