import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { environment, eventually, lab, leader, root, skein } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* Runs `exec`, `logs`, `top`, `route logs` and `volume import` with real engines, through a follower. The tasks run on w1. */

let follower = "";
const skeinCli = `${process.execPath} ${root}/cli/main.ts`;
const placement = "--quiet --constraint node.role==worker";

async function sh(script: string) {
  const env = { ...environment(lab.host(follower).skeinSocket), PATH: process.env["PATH"] };
  const prelude = `set -o pipefail; skein() { ${skeinCli} "$@"; }`;
  const cwd = lab.host("client").stateDirectory;
  const child = spawn("bash", ["--norc", "-c", `${prelude}\n${script}`], {
    env,
    cwd,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  return { code, stdout, stderr };
}

async function run(script: string): Promise<string> {
  const { code, stdout, stderr } = await sh(`set -e; ${script}`);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

beforeAll(async () => {
  await startSmallLab(lab, 2);
  follower = (await leader(["m1", "m2"])) === "m1" ? "m2" : "m1";
  const stack = "--label com.docker.stack.namespace=shop --hostname 'web{{.Task.Slot}}' --replicas 2";
  await run(`skein service create ${placement} --name shop_web ${stack} --init busybox sh -c 'echo hello; sleep 1000'`);
});
afterAll(() => lab.down());

test("runs a command in a replica, and passes its streams and its exit code", async () => {
  const script = "echo $(hostname) $A $(pwd) $(id -u); echo oops >&2; exit 7";
  expect(await sh(`skein exec -e A=1 -w /tmp -u 5 shop_web sh -c '${script}'`)).toEqual({
    code: 7,
    stdout: "web1 1 /tmp 5\n",
    stderr: "oops\n",
  });
  expect(await run("skein exec shop_web.2 hostname; echo hostname | skein exec shop_web")).toBe("web2\nweb1\n");
  await run("head -c 30000000 /dev/urandom >in; skein exec shop_web cat <in | cmp - in");
  expect(await sh("skein exec shop_web sh -c 'exit 3' </dev/zero")).toMatchObject({ code: 3 });
  expect((await sh("skein exec shop_web missing")).code).toBeOneOf([126, 127]);
  expect(await sh("skein exec shop_web.3")).toMatchObject({ code: 125, stderr: expect.stringContaining("no running") });
});

test("opens a shell with the size of the terminal", async () => {
  const input = `until [ "$(stty size)" = "31 97" ]; do sleep 0.1; done; exit 4`;
  const session = `script -qec 'stty rows 31 cols 97; ${skeinCli} exec shop_web' /dev/null`;
  expect(await sh(`mkfifo keys; exec 3<>keys; echo '${input}' >&3; ${session} <&3`)).toMatchObject({ code: 4 });
});

test("reads the logs of a service and of a stack", async () => {
  for (const name of ["shop_web", "shop", "shop web"])
    expect(await run(`skein logs --raw ${name}`)).toBe("hello\nhello\n");
});

test("turns a host path into a volume, and imports that volume's export", async () => {
  const path = `${lab.host("w1").stateDirectory}/data`;
  const stat = "stat -c '%u:%g %a' /data /data/rows; cat /data/rows";
  const deploy = (source: string): string => {
    const db = { image: "busybox", init: true, command: "sleep 1000", volumes: [`${source}:/data`] };
    const services = { db: { ...db, deploy: { placement: { constraints: ["node.role==worker"] } } } };
    const file = JSON.stringify({ services, volumes: { rows: {} } });
    return `echo '${file}' | skein stack deploy --resolve-image never -c - crm`;
  };
  const fill = `mkdir -m 700 ${path}; cd ${path}; echo one >rows; chmod 640 rows; chown -R 999:70 .`;
  expect(await lab.exec("w1", ["sh", "-ec", fill])).toMatchObject({ code: 0 });
  await run(deploy(path));
  const command = `skein volume import crm_rows --node w1 --host-path ${path}`;
  expect((await sh(command)).stderr).toContain("stop its service first");
  await run(`skein service stop crm_db; ${command}; ${deploy("rows")} --yes`);
  expect(await run(`skein exec crm_db sh -c "${stat}"`)).toBe("999:70 700\n999:70 640\none\n");
  await run(`skein service stop crm_db; skein volume export crm_rows --node w1 >rows.tar; skein service start crm_db
    skein exec crm_db sh -c 'echo two >/data/rows'; skein service stop crm_db`);
  expect((await sh("skein volume import crm_rows --node w1 <rows.tar")).stderr).toContain("nothing was changed");
  expect((await sh("head -c 512 rows.tar | skein volume import crm_rows --node w1 --yes")).stderr).toContain(
    "incomplete",
  );
  const [, revert] =
    /'(skein volume revert .*)'/.exec(await run("skein volume import crm_rows --node w1 -y <rows.tar")) ?? [];
  expect(await run(`skein service start crm_db >&2; skein exec crm_db sh -c "${stat}"`)).toBe(
    "999:70 700\n999:70 640\none\n",
  );
  expect(
    await run(
      `{ skein service stop crm_db; ${revert}; skein service start crm_db; } >&2; skein exec crm_db cat /data/rows`,
    ),
  ).toBe("two\n");
  await run("mkdir data; tar -C data -xf rows.tar; skein volume import copy --node m1 data");
  expect(await run("skein volume ls")).not.toContain(".import-");
});

test("shows the use of each node's disk", async () => {
  await run(`skein exec shop_web sh -c 'head -c 3000000 /dev/zero >/big; yes $(seq 200) | head -c 1300000 >/proc/1/fd/1'
    skein exec crm_db sh -c 'head -c 2000000 /dev/zero >/data/big'`);
  const row =
    /^w1 +\d+% +[\d.]+[MGT]iB +1\.9\d*MiB +[\d.]+[KM]iB +1\.\d+MiB +2\.8\d*MiB +layer of shop_web\.1\.\w{12} \(2\.8/m;
  await expect.poll(() => run("skein top"), { timeout: 60_000, interval: 2_000 }).toMatch(row);
  console.log(await run("skein top"));
});

test("names the task and the cause of a 502, and a service that ignores SIGTERM", async () => {
  const labels = "--label skein.http.host=app.test --label skein.http.port=80 --label skein.http.tls=off";
  await run(`skein service create ${placement} --name app ${labels} busybox nc -ll -p 80 -e true`);
  await lab.exec("m1", ["curl", "-s", "-H", "Host: app.test", "http://127.0.0.1/"]);
  const log = await eventually("the log", async () => (await skein(follower, "route", "logs", "app")) || undefined);
  expect(log).toMatch(/ 502 .* app\.1\.\w{12}@w1 \(the task closed the connection without a response\)$/m);
  const update = "skein service update --quiet --update-order stop-first";
  expect((await sh(`${update} --force app`)).stderr).toMatch(/^warning: app\.1: .* did not exit .*"init: true"/m);
  expect(await run("skein service explain app")).toContain('"init: true"');
  expect(await sh(`${update} --init app`)).toMatchObject({ code: 0, stderr: "" });
});
