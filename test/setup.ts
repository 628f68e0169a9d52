import { getErrorMessage } from "../base/error.ts";
import { setUpDockerCli } from "../deploy/setup/docker-cli.ts";
import { requirements } from "../deploy/setup/requirements.ts";
import { installAvailable } from "../deploy/setup/setup.ts";
import { createStepPrinter } from "../deploy/tools/steps.ts";

/*
 * Installs the requirements of `npm test`: the lab's requirements, and the third-party tools that the tests use. The
 * arguments `extended` and `long` add the requirements of those parts. A requirement that this user cannot install is
 * no error, because the runner leaves out the tests that need it.
 */
type Name = keyof typeof requirements;

const forMain: readonly Name[] = ["docker", "curl", "openssl", "pebble"];
const forExtended: readonly Name[] = [
  "chromium",
  "prometheus",
  "socat",
  "dockerPy",
  "cfssl",
  "faketime",
  "wg",
  "wireguard",
  "tcpdump",
  "age",
  "restic",
  "rsync",
  "attr",
  "luacheck",
  "knot",
  "ssh",
  "sshd",
];
const forLong: readonly Name[] = [
  "qemu",
  "qemuArm",
  "cpio",
  "kmod",
  "mmdebstrap",
  "rpmbuild",
  "sudo",
  "zsh",
  "fish",
  "conntrack",
  "ansible",
  "unbound",
  "keepalived",
  "registry",
  "postgresql",
  "sqlite",
  "xfs",
  "btrfs",
  "filefrag",
];

const isLong = process.argv.includes("long");
const isExtended = isLong || process.argv.includes("extended");
const wanted = [...forMain, ...(isExtended ? forExtended : []), ...(isLong ? forLong : [])];
const missing = await installAvailable(
  createStepPrinter(process.stdout),
  wanted.map((name) => requirements[name]),
);
await setUpDockerCli().catch((error: unknown) => console.log(`To run all tests, ${getErrorMessage(error)}`));
const names = missing.map(({ name }) => name).join(", ");
console.log(missing.length === 0 ? "all packages are installed" : `not installed: ${names}`);
