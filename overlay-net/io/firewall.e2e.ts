import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Lab } from "../../deploy/lab/lab.ts";
import { until } from "../../deploy/tools/until.ts";
import { hosts, LabCluster, type Plan } from "./test/lab-cluster.ts";

/* Tests the data plane while an administrator adds, flushes and reloads the host's firewall rules. */

const [allowedClient, blockedClient] = ["10.99.0.250", "10.99.0.251"];
const address = { w1: "10.99.0.101", w2: "10.99.0.102", w3: "10.99.0.103" } as const;
const [web, near] = [8_080, 8_081];

const plan: Plan = {
  networks: [{ name: "app", internal: false }],
  services: [
    {
      name: "web",
      virtual: true,
      ports: [
        { Protocol: "tcp", PublishedPort: web, TargetPort: 80, PublishMode: "ingress" },
        { Protocol: "tcp", PublishedPort: near, TargetPort: 80, PublishMode: "host" },
      ],
    },
  ],
  tasks: [
    { name: "web1", service: "web", host: "w1", networks: ["app"], ready: true },
    { name: "web2", service: "web", host: "w2", networks: ["app"], ready: true },
  ],
};

const lab = new Lab("ovlfire");
let cluster: LabCluster;

beforeAll(async () => {
  cluster = await LabCluster.open(lab.name);
  await cluster.apply(plan);
  const serve = "mkdir /w; hostname >/w/index.html; exec httpd -f -p 80 -h /w";
  await Promise.all(plan.tasks.map((task) => cluster.startContainer(task.name, serve)));
  await cluster.onHost("client", `ip address add ${blockedClient}/24 dev eth0`);
});

afterAll(async () => {
  await lab.down();
});

/** Returns the tasks that responded to twenty requests. "none" indicates a request without a response. */
async function servers(from: string, url: string, source = "eth0"): Promise<readonly string[]> {
  const interfaces = from === "client" ? `--interface ${source}` : "";
  const once = `curl -s -m 2 ${interfaces} http://${url}/ || { echo none; break; }`;
  const output = await cluster.onHost(from, `i=0; while [ $i -lt 20 ]; do i=$((i+1)); ${once}; done`);
  return [...new Set(output.split("\n"))].sort();
}

const everywhere = async (): Promise<readonly (readonly string[])[]> =>
  Promise.all(hosts.map((host) => servers("client", `${address[host]}:${web}`)));
const all = hosts.map(() => ["web1", "web2"]);

async function waitForRecovery(cause: string): Promise<void> {
  await until({ what: `published ports after ${cause}`, timeoutMs: 10_000 }, async () =>
    (await everywhere()).every((names) => names.join() === "web1,web2"),
  );
}

/** Two ways to restrict the published port to one client. Both are documented in docs/guides/networking.md. */
const restriction = {
  "DOCKER-USER": {
    add: `iptables -I DOCKER-USER -i eth0 -p tcp -m conntrack --ctorigdstport ${web} --ctdir ORIGINAL ! -s ${allowedClient} -j DROP`,
    remove: `iptables -D DOCKER-USER 1`,
  },
  "an nftables chain": {
    add: `nft -f - <<END
      table inet site {
        chain forward {
          type filter hook forward priority 0
          iifname eth0 meta l4proto tcp ct direction original ct original proto-dst ${web} ip saddr != ${allowedClient} drop
        }
      }\nEND`,
    remove: "nft delete table inet site",
  },
} as const;

test.each(["DOCKER-USER", "an nftables chain"] as const)(
  "respects an administrator's rule that drops traffic to one port (%s)",
  async (kind) => {
    const { add, remove } = restriction[kind];
    expect(await everywhere()).toEqual(all);
    for (const host of hosts) {
      expect(await cluster.onHost(host, `{ ${add}\n} 2>&1`)).toBe("");
      expect(await servers("client", `${address[host]}:${web}`, blockedClient)).toEqual(["none"]);
    }
    expect(await servers("client", `${address.w1}:${near}`, blockedClient)).toEqual(["web1"]);
    expect(await everywhere()).toEqual(all);
    for (const host of hosts) expect(await cluster.onHost(host, `{ ${remove}; } 2>&1`)).toBe("");
    expect(await servers("client", `${address.w3}:${web}`, blockedClient)).toEqual(["web1", "web2"]);
  },
);

test("keeps containers on the default bridge working after Docker's rules are flushed", async () => {
  const ping = (): Promise<string> =>
    cluster.docker("w1", "run", "--rm", "busybox", "sh", "-c", `ping -c 1 -W 2 ${allowedClient} || :`);
  await cluster.docker("w1", "run", "-d", "--name", "plain", "-p", "8082:80", "busybox", "httpd", "-f", "-p", "80");
  const request = (): Promise<string> =>
    cluster.onHost("client", `curl -s -m 2 -o /dev/null http://${address.w1}:8082/; echo $?`);
  expect(await request()).toBe("0");
  await cluster.onHost("w1", "iptables -F");
  await until({ what: "outbound connectivity", timeoutMs: 10_000 }, async () =>
    (await ping()).includes("1 packets received"),
  );
  expect(await request()).toBe("0");
  await cluster.docker("w1", "rm", "-f", "plain");
});

test.each([
  "iptables -F",
  "iptables -F; iptables -X",
  "nft flush ruleset",
  "ip link delete mesh0",
  "ip link set mesh0 down",
  "ip route flush dev mesh0",
  "for link in $(ls /sys/class/net | grep ^sku); do ip link delete $link; done",
  "echo 0 >/proc/sys/net/ipv4/ip_forward",
])("restores published ports within seconds after `%s`", async (line) => {
  for (const host of hosts) await cluster.onHost(host, line);
  await waitForRecovery(line);
});

const strict = {
  iptables: `
    iptables -A INPUT -i lo -j ACCEPT
    iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
    iptables -A INPUT -p tcp --dport 2377 -j ACCEPT
    iptables -A INPUT -p udp --dport 4789 -j ACCEPT
    iptables -P INPUT DROP`,
  nftables: `nft -f - <<END
    table inet strict {
      chain input {
        type filter hook input priority 0; policy drop;
        iif lo accept
        ct state established,related accept
        tcp dport 2377 accept
        udp dport 4789 accept
      }
    }
END`,
} as const;
const lenient = "iptables -P INPUT ACCEPT; iptables -F INPUT; nft delete table inet strict";

describe.each(["iptables", "nftables"] as const)("with only the documented ports open in %s", (kind) => {
  beforeAll(async () => {
    for (const host of hosts) expect(await cluster.onHost(host, `{ ${strict[kind]}\n} 2>&1`)).toBe("");
  });

  afterAll(async () => {
    for (const host of hosts) await cluster.onHost(host, lenient);
  });

  test("serves published ports, including on loopback and in host mode", async () => {
    expect(await everywhere()).toEqual(all);
    for (const host of hosts) expect(await servers(host, `127.0.0.1:${web}`)).toEqual(["web1", "web2"]);
    expect(await servers("client", `${address.w2}:${near}`)).toEqual(["web2"]);
    expect(await servers("w1", `127.0.0.1:${near}`)).toEqual(["web1"]);
    expect(await cluster.inTask("web1", "ping -c 1 -W 2 10.0.1.11")).toContain("1 packets received");
  });

  test("resolves DNS names in tasks", async () => {
    expect(await cluster.inTask("web1", "nslookup tasks.web 2>&1 || :")).toContain("10.0.1.11");
  });
});

test.each(["nft", "legacy"])(
  "lets the engine set the FORWARD policy even if Skein starts first (iptables-%s)",
  async (kind) => {
    await cluster.onHost("w3", "kill $(pidof dockerd); while pidof dockerd; do sleep 0.1; done");
    await cluster.agent("w3").kill();
    await cluster.onHost("w3", "iptables -P FORWARD ACCEPT; iptables -F; echo 0 >/proc/sys/net/ipv4/ip_forward");
    await cluster.onHost("w3", `ln -sf /usr/sbin/iptables-${kind} /etc/alternatives/iptables`);
    await cluster.startAgent("w3");
    await cluster.apply(plan, ["w3"]);
    expect(await servers("client", `${address.w3}:${web}`)).toEqual(["web1", "web2"]);
    await cluster.lab.start("w3");
    expect(await cluster.onHost("w3", `iptables-${kind} -S FORWARD | head -1`)).toBe("-P FORWARD DROP");
    await waitForRecovery("the engine's start");
  },
);
