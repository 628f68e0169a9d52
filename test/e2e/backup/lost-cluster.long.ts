import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { prepareShopImages } from "../../docs/shop-images.ts";
import { labName, root } from "../harness/cluster.ts";
import { debianPackage } from "../harness/debian-package.ts";
import { BackgroundCommand } from "../machines/helpers.ts";
import { SshLab } from "../machines/ssh-lab.ts";
import { formatFillScript, prepareWordpressImages, wordpressCompose } from "./wordpress.ts";

/*
 * Destroys three servers with WordPress and the shop, and gets all data back with one command. The host w1 stays outside
 * the cluster: it is the SFTP server, and builds the shop. Each test continues from the previous test's state.
 */

const lab = new SshLab(`${labName.slice(0, 5)}los`, { managers: 3, workers: 1 });
const servers = ["m1", "m2", "m3"];
const logins = servers.map((host) => `root@${host}`).join(" ");
const { address } = lab.plan("m1");
const target = `sftp:bob@${lab.plan("w1").address}:backups`;
const credentials = "--ssh-key key --known-hosts known_hosts";
const imageCommand = "rm -rf /var/lib/apt/lists/*; echo 'Subsystem sftp internal-sftp' >>/etc/ssh/sshd_config";
const [posts, uploadBytes, orders] = [200, 1_000_000, 200_000];
const blogUrl = `http://${address}:8080`;
const curlShop = `curl -fsS --cacert ca.pem --resolve shop.test:443:${address} https://shop.test/`;
const deployShop = "cd shop && skein stack deploy --resolve-image never";
const polling = { timeout: 180_000, interval: 1_000 };
let environment = "";
let loadScript = "";
let original: Awaited<ReturnType<typeof readData>>;

async function run(script: string, exitCode = 0): Promise<string> {
  const { code, stdout } = await lab.try("client", `exec 2>&1; set -e; export ${environment}\n${script}`);
  console.log(`$ ${script}\n${stdout}`);
  expect(code, script).toBe(exitCode);
  return stdout.trim();
}

/** Stands in for the registry, from which the servers would pull the official images. */
async function loadOfficialImages(): Promise<void> {
  await Promise.all(servers.map((host) => lab.sh(host, loadScript)));
}

/** Runs a script in the service's task. Fails while a standby refresh has paused the task. */
async function exec(service: string, command: string, input = ""): Promise<string> {
  const host = await lab.sh("m1", `skein service ps --filter desired-state=running --format {{.Node}} ${service}`);
  return await lab.sh(host, `docker exec -i $(docker ps -q --filter name=${service}.1) ${command}`, input);
}

const psql = "psql -U postgres -At -v ON_ERROR_STOP=1";
const mariadb = "mariadb -h 127.0.0.1 -u wordpress -N wordpress";

/** Returns checksums of every row, and of every file of the site with its owner and mode. */
async function readData(): Promise<{ readonly shop: string; readonly blog: string; readonly files: string }> {
  const listFiles = "find . -type f | sort >/tmp/files; xargs md5sum </tmp/files; xargs stat -c %u:%a </tmp/files";
  return {
    shop: await exec("shop_db", psql, "select count(*), md5(string_agg(o::text, '' order by id)) from orders o"),
    blog: await exec(
      "blog_db",
      "sh -e",
      `${mariadb} -e 'select count(*) from wp_posts where post_type = "attachment"'
      for table in $(${mariadb} -e 'show tables'); do ${mariadb} -e "checksum table $table"; done`,
    ),
    files: await exec(
      "blog_wordpress",
      "sh -e",
      `cd /var/www/html; find wp-content/uploads -type f | wc -l; { ${listFiles}; } | md5sum`,
    ),
  };
}

beforeAll(async () => {
  environment = `SKEIN_PACKAGE=${root}/${await debianPackage()} SKEIN_BUILD_HOST=ssh://root@w1`;
  const shopLines = (await prepareShopImages()).replaceAll(root, "/mnt").split("\n");
  const isDatabase = (line: string): boolean => line.includes("postgres");
  const blogScript = (await prepareWordpressImages()).replaceAll(root, "/mnt");
  loadScript = [blogScript, ...shopLines.filter(isDatabase)].join(" && ");
  await lab.start(() => imageCommand);
  await Promise.all([loadOfficialImages(), lab.sh("w1", shopLines.filter((line) => !isDatabase(line)).join("\n"))]);
  const shop = `${lab.home}/shop`;
  cpSync(`${root}/deploy/examples/shop`, shop, { recursive: true });
  const compose = readFileSync(`${shop}/compose.yml`, "utf8").replace(/^ {6}backup:\n( {8}.*\n)+/m, "");
  expect(compose).not.toContain("backup");
  writeFileSync(`${shop}/compose.yml`, compose);
  writeFileSync(`${shop}/.env`, "SHOP_HOST=shop.test\nSHOP_TLS=internal\nDB_PASSWORD=secret\n");
  writeFileSync(`${lab.home}/blog.yml`, wordpressCompose);
}, 900_000);
afterAll(() => lab.stop());

test("backs up two stacks without backup settings once a target is added", async () => {
  await run(`skein machine init ${logins}`);
  await run("skein stack deploy --resolve-image never -c blog.yml blog");
  await run(deployShop);
  await run("skein ingress ca >ca.pem");
  await expect.poll(() => exec("blog_db", mariadb, "select 1"), polling).toBe("1");
  await exec("blog_wordpress", "setpriv --reuid=999 php", formatFillScript(blogUrl, posts, uploadBytes));
  const fill = `insert into orders (item, status) select md5(n::text), 'shipped' from generate_series(1, ${orders}) n
    where not exists (select from orders)`;
  await expect.poll(() => exec("shop_db", psql, fill), polling).toContain("INSERT");
  await expect.poll(async () => (original = await readData()), polling).toBeDefined();
  expect(original.shop).toMatch(new RegExp(`^${orders}\\|`));
  for (const text of [original.blog, original.files]) expect(text.split("\n")[0]).toBe(`${posts}`);

  await run(`skein backup target add ${credentials} offsite ${target} | grep -o 'AGE-SECRET-KEY-.*' >backup.key`);
  const schedules = await run("skein backup ls");
  for (const name of ["blog_db", "blog_wordpress", "shop_db", "\\(cluster state\\)"])
    expect(schedules).toMatch(new RegExp(`${name} +offsite .*@daily`));
  // The schedules would start the same backups at midnight.
  await run("skein backup run blog; skein backup run shop; skein backup run --cluster --target offsite");
});

test("gets every row and upload back on three new servers with one command", async () => {
  await Promise.all(servers.map((host) => lab.destroy(host)));
  await Promise.all(servers.map((host) => lab.install(host, imageCommand)));
  await loadOfficialImages();

  const line = `skein machine init --restore ${target} --key-file backup.key ${credentials} --resume ${logins}`;
  const startedAt = performance.now();
  const command = new BackgroundCommand(lab, `env ${environment} ${line}`);
  const getSeconds = async (pattern: RegExp): Promise<string> => {
    await command.waitForOutput(pattern, 600_000);
    return ((performance.now() - startedAt) / 1_000).toFixed(0);
  };
  const steps = [/Restored the cluster state/, /The current context/, /data is restored/, /cluster is rebuilt/];
  const [state, joined, restored, ready] = await Promise.all(steps.map(getSeconds));
  console.log(`$ ${line}\n${command.output}`);
  expect(await command.exitCode).toBe(2);
  expect(command.output).toContain("backups do not contain their images: shop_web, shop_worker");
  expect(command.output).not.toContain("Run the same command again");
  console.log(
    `Skein installed and cluster state restored after ${state} s, hosts joined after ${joined} s, data restored after ${restored} s, command finished after ${ready} s`,
  );

  await expect.poll(readData, polling).toEqual(original);
  const getNewestPost = () => lab.sh("client", `curl -fsS '${blogUrl}/?rest_route=/wp/v2/posts&orderby=id'`);
  await expect.poll(getNewestPost, polling).toContain(`B\\u00fccher ${posts}`);
  const [{ source_url: upload }] = JSON.parse(await lab.sh("client", `curl -fsS ${blogUrl}/?rest_route=/wp/v2/media`));
  expect(await lab.sh("client", `curl -fsS ${upload} | wc -c`)).toBe(`${uploadBytes}`);
  expect(await run("skein node ls --format '{{.Hostname}} {{.Status}}'")).toBe("m1 Ready\nm2 Ready\nm3 Ready");
});

test("restores the same data with restic alone, for a comparison", async () => {
  await lab.sh(
    "m1",
    "mkdir -p /root/.ssh; umask 077; cat >/root/.ssh/id_ed25519",
    readFileSync(`${lab.home}/key`, "utf8"),
  );
  await lab.sh("m1", "cat >/root/.ssh/known_hosts", readFileSync(`${lab.home}/known_hosts`, "utf8"));
  const commands = [];
  for (const volume of ["blog_db", "blog_site", "shop_data"]) {
    const repository = `stacks/${volume.split("_")[0]}`;
    const password = await lab.sh("client", `skein backup password --key-file backup.key ${repository}`);
    const source = `RESTIC_PASSWORD=${password} RESTIC_REPOSITORY=${target}/${repository}`;
    commands.push(
      `${source} restic restore --no-lock latest --tag complete,volume=${volume} --target /root/plain/${volume}`,
    );
  }
  const startedAt = performance.now();
  await lab.sh("m1", commands.join(" && "));
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  expect(await lab.sh("m1", "find /root/plain -name 'book-*.pdf' | wc -l")).toBe(`${posts}`);
  console.log(`restic alone restored ${await lab.sh("m1", "du -sm /root/plain | cut -f 1")} MiB in ${seconds} s`);
});

test("serves the shop after a deploy has built its image again, and protects the data again", async () => {
  await run(deployShop);
  await expect.poll(() => lab.sh("client", curlShop), polling).toContain("shipped");
  expect(await run(`${curlShop} --data item=book`)).toMatch(/^{"id":\d+}$/);
  await run("skein backup run blog; skein backup run shop; skein backup verify shop_db");
  expect(await run("skein backup ls")).not.toContain("suspended");
  const standbys = "curl -fsS --unix-socket /run/skein/skein.sock http://localhost/skein/v1/standbys";
  await expect.poll(() => lab.sh("m1", standbys), polling).toContain("CapturedAt");
  await run("skein doctor");
});

test("restores a primary and skips a cache in a drill on one server, and starts no application", async () => {
  const db = {
    image: "postgres:17",
    environment: { POSTGRES_PASSWORD_FILE: "/etc/group" },
    volumes: ["db:/var/lib/postgresql/data"],
    "x-skein": { primary: { tcp: 5432 }, backup: { command: "pg_dump -U postgres", "restore-command": psql } },
  };
  const cache = { image: "wordpress:6", volumes: ["cache:/var/www/html"], "x-skein": { backup: "off" } };
  writeFileSync(`${lab.home}/crm.yml`, JSON.stringify({ services: { db, cache }, volumes: { db: {}, cache: {} } }));
  await run("skein stack deploy --resolve-image never -c crm.yml crm");
  await exec("crm_db", psql, "create table leads as select 'Ada' as name");
  await run("skein backup run crm_db; skein backup run --cluster --target offsite");
  await Promise.all(servers.map((host) => lab.destroy(host)));
  await lab.install("m1", imageCommand);
  await lab.sh("m1", loadScript);

  const output = await run(
    `skein machine init --name drill --restore ${target} --key-file backup.key ${credentials} root@m1`,
  );
  expect(output).toContain("volume crm_cache has no backups, and starts empty");
  await expect.poll(() => lab.sh("m1", "docker ps --quiet"), polling).toBe("");
  expect(await lab.sh("m1", "docker events --since 0 --until 0s --filter event=start")).not.toMatch(/blog_|shop_/);
  await run("skein service start crm_db shop_db");
  await expect.poll(() => exec("crm_db", psql, "table leads"), polling).toBe("Ada");
  expect(await exec("shop_db", psql, "select count(*) from orders")).toBe(`${orders + 1}`);
});

test("names a dump's lost image, and then a service that cannot start, in a rebuild on another server", async () => {
  const idle = { init: true, user: "root", command: "sleep infinity" };
  const backup = { command: "cat /data/rows", "restore-command": "cat >/data/rows" };
  const build = { context: "shop", labels: { version: "$VERSION" } };
  const db = { ...idle, build, volumes: ["db:/data"], "x-skein": { backup } };
  const broker = { ...idle, image: "postgres:17", volumes: ["/etc/queue.conf:/queue.conf:ro"] };
  writeFileSync(`${lab.home}/wiki.yml`, JSON.stringify({ services: { db }, volumes: { db: {} } }));
  writeFileSync(`${lab.home}/queue.yml`, JSON.stringify({ services: { broker } }));
  const deploy = (stack: string): string => `skein stack deploy --resolve-image never -c ${stack}.yml ${stack}`;
  await Promise.all(servers.map((host) => lab.destroy(host)));
  const install = (host: string) => lab.install(host, imageCommand).then(() => lab.sh(host, loadScript));
  await Promise.all(["m1", "m2"].map((host) => install(host).then(() => lab.sh(host, "touch /etc/queue.conf"))));
  await run(
    `skein machine init --name wiki --managers 2 root@m1 root@m2; VERSION=1 ${deploy("wiki")}; ${deploy("queue")}`,
  );
  await exec("wiki_db", "sh -c 'cat >/data/rows'", "Ada");
  await run(`skein backup target add ${credentials} wiki ${target}-wiki | grep -o 'AGE-SECRET-KEY-.*' >wiki.key`);
  await run("skein backup run wiki_db; skein backup run --cluster --target wiki");
  await Promise.all(["m1", "m2"].map((host) => lab.destroy(host)));
  await install("m2");

  const line = `skein machine init --name wiki --restore ${target}-wiki --key-file wiki.key ${credentials} --resume root@m2`;
  const first = await run(line, 1);
  expect(first).toContain("the dump needs the image of service wiki_db");
  expect(first).toMatch(/The current context "wiki" connects .* to root@m2$/m);
  await run(`VERSION=2 ${deploy("wiki")} --detach`);
  const second = await run(line, 2);
  expect(second).toMatch(
    /not all services run:\nqueue_broker: 0 of 1 running\n.*bind source path does not exist.*\nFor/,
  );
  expect(await lab.sh("m2", "docker exec $(docker ps -q --filter name=wiki_db.1) cat /data/rows")).toBe("Ada");
});
