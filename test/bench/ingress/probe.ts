import { get } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

/*
 * Polls https://HOST/ on every address until each address responds with STATUS. Prints one line at startup. At the end,
 * prints the time at which the last address responded with STATUS. Usage: node probe.ts HOST STATUS ADDRESS…
 */

const [servername = "", status, ...addresses] = process.argv.slice(2);
process.stdin.resume().on("end", () => process.exit(0));
await Promise.all(addresses.map(fetchStatus)); // Loads the TLS code before the measurement.
console.log("started");
await Promise.all(
  addresses.map(async (address) => {
    while ((await fetchStatus(address)) !== Number(status)) await sleep(50);
  }),
);
console.log(Date.now());

function fetchStatus(host: string): Promise<number | undefined> {
  const options = { host, servername, headers: { host: servername }, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    get(options, (response) => resolve(response.resume().statusCode)).on("error", () => resolve(undefined));
  });
}
