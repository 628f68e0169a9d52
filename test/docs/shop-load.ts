import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { request } from "node:https";

/*
 * Places four orders per second through each server in the arguments, and prints each result as a line of JSON. Every
 * order uses a new connection, and is never repeated. The script runs on the lab's client.
 */

export interface Order {
  readonly item: string;
  readonly address: string;
  readonly sentAt: number;
  readonly endedAt: number;
  readonly isAcknowledged: boolean;
}

const [caFile = "", ...addresses] = process.argv.slice(2);
const ca = readFileSync(caFile);
const headers = { host: "shop.test", "content-type": "application/x-www-form-urlencoded" };

function placeOrder(address: string): void {
  const sent = { item: randomUUID(), address, sentAt: Date.now() };
  const report = (isAcknowledged: boolean): void =>
    console.log(JSON.stringify({ ...sent, endedAt: Date.now(), isAcknowledged } satisfies Order));
  request({ host: address, method: "POST", headers, ca, agent: false, signal: AbortSignal.timeout(15_000) })
    .on("response", (response) => report(response.resume().statusCode === 201))
    .on("error", () => report(false))
    .end(`item=${sent.item}`);
}

for (const address of addresses) setInterval(placeOrder, 250, address);
