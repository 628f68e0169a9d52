import { realClock } from "../../../base/io/real.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { Server } from "./server.ts";

/* Runs deploy/examples/shop twice on one engine: as a stack, and as plain containers with `--restart always`. */

export type Side = "plain" | "skein";

const plainPorts = [8001, 8002] as const;
/** Each side has a database and two web containers with a health check. */
const healthyContainers = 6;

export async function deployShops(server: Server): Promise<void> {
  // A single server has no node for a standby copy.
  await server.sh(`cp -r ${repositoryRoot}/deploy/examples/shop shop; sed -i /standby:/d shop/compose.yml
    printf secret >password; chmod 644 password
    mkdir backups; skein backup target add --allow-local offsite $PWD/backups
    cd shop; SKEIN_BUILD_HOST=$DOCKER_HOST SHOP_HOST=shop.test SHOP_TLS=internal DB_PASSWORD=secret skein stack deploy`);
  await server.sh(`image=$(docker inspect -f '{{.Image}}' $(docker ps -q -f name=shop_worker))
    docker network create plain
    shared="--network plain -v $PWD/password:/run/secrets/db_password:ro"
    run="docker run -d --restart always $shared"
    $run --name plain_db --network-alias db -v plain_data:/var/lib/postgresql/data \\
      -e POSTGRES_PASSWORD_FILE=/run/secrets/db_password \\
      --health-cmd 'pg_isready -U postgres -h 127.0.0.1' --health-interval 5s --health-start-period 5m postgres:17
    timeout 120 sh -c 'until docker exec plain_db pg_isready -U postgres -h 127.0.0.1; do sleep 1; done'
    docker run --rm $shared $image python3 migrate.py
    for port in ${plainPorts.join(" ")}; do
      $run --name plain_web$port -p $port:8000 --health-interval 10s \\
        --health-cmd "python3 -c \\"import urllib.request as r; r.urlopen('http://127.0.0.1:8000/health')\\"" $image
    done
    $run --name plain_worker $image python3 worker.py`);
}

/** Places orders from the client host until one succeeds. Returns the time that took, or undefined after the limit. */
export async function timeFirstOrder(
  lab: Lab,
  { address }: Server,
  side: Side,
  limitMs: number,
): Promise<number | undefined> {
  const targets =
    side === "skein"
      ? [`--insecure --resolve shop.test:443:${address} https://shop.test/`]
      : plainPorts.map((port) => `http://${address}:${port}/`);
  const order = "curl --silent --fail --connect-timeout 1 --max-time 5 --data item=book";
  const script = `until ${targets.map((target) => `${order} ${target}`).join(" || ")}; do sleep 0.2; done`;
  const startedAt = realClock.monotonic();
  const { code, stdout, stderr } = await lab.exec("client", ["timeout", `${limitMs / 1_000}`, "sh", "-c", script]);
  if (code === 124) return undefined;
  if (code !== 0 || !stdout.includes('"id"')) throw new Error(`failed to place an order: ${stdout}${stderr}`);
  return realClock.monotonic() - startedAt;
}

/** Waits until both sides are complete, so that no case inherits the recovery of the previous case. */
export async function waitForShops(lab: Lab, server: Server, timeoutMs: number): Promise<void> {
  await until({ what: "the containers of both shops to be healthy", timeoutMs, everyMs: 500 }, async () => {
    return (await server.sh("docker ps -q -f health=healthy")).split("\n").length === healthyContainers;
  });
  for (const side of ["plain", "skein"] as const) {
    if ((await timeFirstOrder(lab, server, side, timeoutMs)) === undefined)
      throw new Error(`the ${side} shop accepts no orders before the fault`);
  }
}
