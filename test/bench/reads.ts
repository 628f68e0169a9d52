import { lab, leader, managerNames, measureSeconds } from "../e2e/harness/cluster.ts";
import { quantile, RestClient, serviceSpec } from "./rest-client.ts";
import type { Row } from "./run.ts";

const rounds = 5;
const readsPerClient = 300;

/** Measures `service inspect` requests per second, alternating between the leader and a follower. */
export async function readsPerSecond(): Promise<readonly Row[]> {
  const leading = await leader();
  const following = managerNames.find((host) => host !== leading) ?? leading;
  const rest = new RestClient(lab.host(leading).skeinSocket, 1);
  await rest.requestOk("POST", "/services/create", serviceSpec("read", 0));
  const rows: Row[] = [];
  for (const clients of [1, 8, 32]) {
    const rates: (readonly [leader: number, follower: number])[] = [];
    while (rates.length < rounds) rates.push([await rate(leading, clients), await rate(following, clients)]);
    const median = (of: (pair: (typeof rates)[number]) => number): number => quantile(rates.map(of), 0.5);
    const ratio = median(([onLeader, onFollower]) => onFollower / onLeader);
    rows.push({
      what: `reads per second, ${clients} clients`,
      result: `${median(([onLeader]) => onLeader).toFixed(0)}/s`,
      details: `through a follower ${median(([, onFollower]) => onFollower).toFixed(0)}/s, ratio ${ratio.toFixed(2)}`,
    });
  }
  await rest.requestOk("DELETE", "/services/read");
  await rest.close();
  return rows;
}

async function rate(host: string, clients: number): Promise<number> {
  const rest = new RestClient(lab.host(host).skeinSocket, clients);
  const client = async (): Promise<void> => {
    for (let read = 0; read < readsPerClient; read += 1) await rest.requestOk("GET", "/services/read");
  };
  const seconds = await measureSeconds(() => Promise.all(Array.from({ length: clients }, client)));
  await rest.close();
  return (clients * readsPerClient) / seconds;
}
