import { requirements } from "../deploy/setup/requirements.ts";
import { setUp } from "../deploy/setup/setup.ts";
import { printedSteps } from "../deploy/tools/steps.ts";

/*
 * Installs the requirements of `npm test`: those of the lab, and the programs that tests use Skein with. The argument
 * `long` adds the requirements of `npm run test:long`.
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
];
const forLong = process.argv.includes("long") ? [requirements.qemu, requirements.cpio, requirements.kmod] : [];
await setUp(printedSteps(process.stdout), [...forAll, ...forLong]);
console.log("everything is there");
