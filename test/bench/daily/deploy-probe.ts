import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

/*
 * Requests a page over a new connection every 25 ms, until its standard input closes. Prints the first response of
 * any of the URLs as a line, or an empty line if no URL responds. Usage: node deploy-probe.ts URL…
 */

const urls = process.argv.slice(2);
process.stdin.resume();

for (let round = 0; !process.stdin.readableEnded; round += 1) {
  // A request whose packets are lost must not delay the next request.
  void probe(round);
  await sleep(25);
}

async function probe(round: number): Promise<void> {
  let body = "";
  for (let index = 0; index < urls.length && body === ""; index += 1)
    body = await fetchPage(urls[(round + index) % urls.length] ?? "").catch(() => "");
  console.log(body.trim());
}

function fetchPage(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, signal: AbortSignal.timeout(2_000) }, (response) => {
      response.toArray().then((chunks) => resolve(response.statusCode === 200 ? chunks.join("") : ""), reject);
    }).on("error", reject);
  });
}
