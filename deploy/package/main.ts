import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { notices } from "../build/notices.ts";
import { attempt, run } from "../tools/command.ts";
import { debianChangelog } from "./changelog.ts";
import { controlFile } from "./control.ts";
import { copyrightFile } from "./copyright.ts";
import { manPage } from "./man-page.ts";

/*
 * npm run package: writes dist/skein_VERSION_PROCESSOR.deb, which contains everything that a node needs, including Node.js. Needs dpkg-deb
 * and no network.
 */

const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");
const { version } = JSON.parse(readFileSync(`${root}/package.json`, "utf8")) as { version: string }; // The shape of npm's package.json.
const node = `node_modules/node-linux-${process.arch}`;
/** The foreign-function library by which skeind calls the kernel. */
const koffi = `node_modules/@koromix/koffi-linux-${process.arch}`;
const built = `${root}/dist/skein`;
const staged = `${root}/dist/deb`;
const units = "usr/lib/systemd/system";
const summaries = { skein: "run containers on a cluster of machines", skeind: "one node of a Skein cluster" };

rmSync(staged, { recursive: true, force: true });
try {
  await run([process.execPath, `${root}/deploy/build/main.ts`]);
  for (const folder of readdirSync(built))
    if (!/LICENSE/.test(folder)) copy(`${built}/${folder}`, `usr/lib/skein/${folder}`);
  chmodSync(`${staged}/usr/lib/skein/bin/find-node`, 0o644); // The other scripts read this one, and nobody runs it.
  copy(`${root}/${node}/bin/node`, `usr/lib/skein/${node}/bin/node`);
  for (const part of ["package.json", "index.js", `linux_${process.arch}`])
    copy(`${root}/${koffi}/${part}`, `usr/lib/skein/${koffi}/${part}`);
  copy(`${root}/deploy/systemd`, units);
  // Wanted without being enabled, because it matters most where skeind is disabled.
  link("../skeind-stopped.socket", `${units}/sockets.target.wants/skeind-stopped.socket`);
  copy(`${root}/deploy/package/debian/lintian-overrides`, "usr/share/lintian/overrides/skein");
  // The low number lets the files of administrators and other packages override it.
  copy(`${root}/deploy/package/debian/sysctl.conf`, "usr/lib/sysctl.d/30-skein.conf");
  for (const [name, summary] of Object.entries(summaries)) {
    link(`../lib/skein/bin/${name}`, `usr/bin/${name}`);
    const { stdout: help } = await run([`${built}/bin/${name}`, "--help"]);
    write(`usr/share/man/man1/${name}.1.gz`, gzipped(manPage({ name, summary, help })));
  }
  const licences = [`${built}/THIRD-PARTY-LICENSES`, `${root}/${node}/LICENSE`];
  const ofKoffi = notices([{ manifest: readFileSync(`${root}/${koffi}/package.json`, "utf8"), licenses: [] }]);
  write(
    "usr/share/doc/skein/copyright",
    copyrightFile([...licences.map((path) => readFileSync(path, "utf8")), ofKoffi]),
  );
  process.stdout.write(`${await packed()}\n`);
} finally {
  rmSync(staged, { recursive: true, force: true });
}

async function packed(): Promise<string> {
  const { maintainer, date } = await origin();
  const changelog = debianChangelog(readFileSync(`${root}/CHANGELOG.md`, "utf8"), { version, maintainer, date });
  write("usr/share/doc/skein/changelog.gz", gzipped(changelog));
  // The builder's umask may have removed read permissions for others.
  await run(["chmod", "--recursive", "u=rwX,go=rX", staged]);
  const installedKb = Number((await run(["du", "-sk", staged])).stdout.split("\t")[0]);
  const sums = await run(["sh", "-c", "find usr -type f -print0 | sort -z | xargs -0 md5sum"], { directory: staged });
  write("DEBIAN/md5sums", sums.stdout);
  write("DEBIAN/control", controlFile({ version, processor: process.arch, installedKb, maintainer }));
  for (const name of ["preinst", "postinst", "prerm", "postrm"]) {
    copy(`${root}/deploy/package/debian/${name}`, `DEBIAN/${name}`);
    chmodSync(`${staged}/DEBIAN/${name}`, 0o755);
  }
  // gzip takes a tenth of the time of xz, the default, and needs a third more space.
  const { stdout } = await run(["dpkg-deb", "--root-owner-group", "-Zgzip", "--build", staged, `${root}/dist`]);
  return /'([^']+\.deb)'/.exec(stdout)?.[1] ?? stdout;
}

/**
 * The package's maintainer and date: from Debian's variables if they are set, otherwise from the last commit, otherwise the current user.
 */
async function origin(): Promise<{ readonly maintainer: string; readonly date: string }> {
  const commit = await attempt(["git", "-C", root, "log", "-1", "--format=%an <%ae>%n%aD"]);
  const { username } = userInfo();
  const here = [`${username} <${username}@${hostname()}>`, (await run(["date", "-R"])).stdout.trim()];
  const [author = "", date = ""] = commit.code === 0 ? commit.stdout.trim().split("\n") : here;
  const { DEBEMAIL: address, DEBFULLNAME: name = username } = process.env;
  return { maintainer: address === undefined ? author : `${name} <${address}>`, date };
}

function copy(from: string, to: string): void {
  mkdirSync(dirname(`${staged}/${to}`), { recursive: true });
  cpSync(from, `${staged}/${to}`, { recursive: true });
}

function write(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(`${staged}/${path}`), { recursive: true });
  writeFileSync(`${staged}/${path}`, content);
}

function link(target: string, path: string): void {
  mkdirSync(dirname(`${staged}/${path}`), { recursive: true });
  symlinkSync(target, `${staged}/${path}`);
}

function gzipped(text: string): Uint8Array {
  return gzipSync(text, { level: 9 });
}
