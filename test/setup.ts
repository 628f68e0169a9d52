import { setUpDockerCli } from "../deploy/setup/docker-cli.ts";
import { requirements } from "../deploy/setup/requirements.ts";
import { setUp } from "../deploy/setup/setup.ts";
import { createStepPrinter } from "../deploy/tools/steps.ts";

/*
 * Installs the requirements of `npm test`: the lab's requirements, and the third-party tools that the tests use. The
 * argument `long` adds the requirements of `npm run test:long`.
 */
const { openssl, chromium, prometheus, socat, dockerPy, cfssl, faketime, wg, wireguard, tcpdump } = requirements;
const forAll = [
  openssl,
  chromium,
  prometheus,
  socat,
  dockerPy,
  cfssl,
  faketime,
  wg,
  wireguard,
  tcpdump,
  requirements.age,
  requirements.restic,
  requirements.rsync,
  requirements.attr,
  requirements.curl,
  requirements.pebble,
  requirements.knot,
  requirements.ssh,
  requirements.sshd,
];
const { qemu, qemuArm, cpio, kmod, mmdebstrap, rpmbuild, sudo, zsh, fish, conntrack } = requirements;
const forDatabases = [requirements.postgresql, requirements.sqlite, requirements.xfs, requirements.btrfs];
const forLong = process.argv.includes("long")
  ? [qemu, qemuArm, cpio, kmod, mmdebstrap, rpmbuild, sudo, zsh, fish, conntrack, ...forDatabases]
  : [];
await setUp(createStepPrinter(process.stdout), [...forAll, ...forLong]);
await setUpDockerCli();
console.log("all requirements are installed");
