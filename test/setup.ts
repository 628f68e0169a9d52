import { getErrorMessage } from "../base/error.ts";
import { setUpDockerCli } from "../deploy/setup/docker-cli.ts";
import { requirements } from "../deploy/setup/requirements.ts";
import { installAvailable } from "../deploy/setup/setup.ts";
import { createStepPrinter } from "../deploy/tools/steps.ts";

/*
 * Installs the requirements of `npm test`: the lab's requirements, and the third-party tools that the tests use. The
 * argument `long` adds the requirements of `npm run test:long`. A requirement that this user cannot install is no
 * error, because the runner leaves out the tests that need it.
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
  requirements.docker,
  requirements.age,
  requirements.restic,
  requirements.rsync,
  requirements.attr,
  requirements.curl,
  requirements.pebble,
  requirements.luacheck,
  requirements.knot,
  requirements.ssh,
  requirements.sshd,
];
const { qemu, qemuArm, cpio, kmod, mmdebstrap, rpmbuild, sudo, zsh, fish, conntrack, ansible, unbound, keepalived } =
  requirements;
const forDatabases = [requirements.postgresql, requirements.sqlite, requirements.xfs, requirements.btrfs];
const forLong = process.argv.includes("long")
  ? [
      qemu,
      qemuArm,
      cpio,
      kmod,
      mmdebstrap,
      rpmbuild,
      sudo,
      zsh,
      fish,
      conntrack,
      ansible,
      unbound,
      keepalived,
      ...forDatabases,
    ]
  : [];
const missing = await installAvailable(createStepPrinter(process.stdout), [...forAll, ...forLong]);
await setUpDockerCli().catch((error: unknown) => console.log(`To run all tests, ${getErrorMessage(error)}`));
const names = missing.map(({ name }) => name).join(", ");
console.log(missing.length === 0 ? "all packages are installed" : `not installed: ${names}`);
