import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { eventually, lab } from "../harness/cluster.ts";

export interface Order {
  readonly item: string;
  readonly host: string;
  readonly sentAt: number;
  readonly confirmedAt: number;
}

/** Each host has its own loop, so that requests to a dead host delay no other request. */
const script = `place() {
  i=0
  while :; do
    i=$((i + 1)) sent=$(date +%s%3N)
    curl --silent --fail --insecure --output /dev/null --connect-timeout 1 --max-time 3 --data "item=$1-$i" \\
      --resolve "shop.test:443:$2" https://shop.test/ && echo "$1-$i $1 $sent $(date +%s%3N)"
    sleep 0.2
  done
}
while [ $# -gt 0 ]; do place "$1" "$2" & loops="$loops $!"; shift 2; done
cat >/dev/null
kill $loops`;

/** Places orders in the example shop through each of the hosts, and records the confirmed orders. */
export class OrderClient {
  readonly orders: Order[] = [];
  readonly #child;

  constructor(hosts: readonly string[]) {
    const targets = hosts.flatMap((host) => [host, lab.host(host).address]);
    const [program = "", ...args] = lab.wrapCommand("client", ["sh", "-c", script, "sh", ...targets]);
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    createInterface(this.#child.stdout).on("line", (line) => {
      const [item = "", host = "", sentAt, confirmedAt] = line.split(" ");
      this.orders.push({ item, host, sentAt: Number(sentAt), confirmedAt: Number(confirmedAt) });
    });
  }

  /** Returns the first confirmed order that was sent to the host after the given time. */
  waitForOrder(host: string, after: number): Promise<Order> {
    const find = async () => this.orders.find((order) => order.host === host && order.sentAt > after);
    return eventually(`an order through ${host}`, find, 180_000);
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null) return;
    this.#child.stdin.end();
    await once(this.#child, "close");
  }
}
