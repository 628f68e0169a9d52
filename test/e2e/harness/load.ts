import { request } from "node:http";

/*
 * A load generator that runs on the client host. It requests each URL in turn over a new connection until its standard
 * input closes. Prints an empty line per response, and a JSON report at the end. Usage: node load.ts PAUSE_MS
 * CONNECT_TIMEOUT_MS URL…
 */

const [pauseMs = "10", timeoutMs = "2000", ...urls] = process.argv.slice(2);
const failures: { readonly at: number; readonly url: string; readonly error: string }[] = [];
const responseTimeoutMs = 30_000;
const clients = new Set<string>();
const uncounted: number[] = [];
let answered = 0;
let lastAnswerAt = 0;
let stopping = false;
process.stdin.on("end", () => {
  stopping = true;
});
process.stdin.resume();

for (let iteration = 0; !stopping; iteration += 1) {
  const url = urls[iteration % urls.length] ?? "";
  try {
    const startedAt = performance.now();
    const body = await get(url);
    answered += 1;
    console.log("");
    if (!/^count: \d+$/m.test(body)) uncounted.push(performance.now() - startedAt);
    lastAnswerAt = Date.now();
    const client = /^client: (.+)$/m.exec(body)?.[1];
    if (client !== undefined) clients.add(client);
  } catch (error) {
    failures.push({ at: Date.now(), url, error: error instanceof Error ? error.message : String(error) });
  }
  await new Promise((resolve) => setTimeout(resolve, Number(pauseMs)));
}
const report = JSON.stringify({ answered, uncounted, failures, lastAnswerAt, clients: [...clients] });
// Exiting before the write has finished would truncate a report with many failures.
process.stdout.write(`${report}\n`, () => process.exit(0));

function get(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const call = request(url, { agent: false, signal: AbortSignal.timeout(responseTimeoutMs) }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (text: string) => {
        body += text;
      });
      response.on("error", reject);
      response.on("end", () =>
        response.statusCode === 200 ? resolve(body) : reject(new Error(`HTTP ${response.statusCode}`)),
      );
    });
    // The kernel accepts connections however busy the task is, so a slow connection means that packets are lost.
    const timer = setTimeout(() => call.destroy(new Error("timed out connecting")), Number(timeoutMs));
    call.on("socket", (socket) => socket.once("connect", () => clearTimeout(timer)));
    call.on("error", reject);
    call.end();
  });
}
