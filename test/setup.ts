import { requirements } from "../deploy/setup/requirements.ts";
import { setUp } from "../deploy/setup/setup.ts";
import { printedSteps } from "../deploy/tools/steps.ts";

/* Installs what `npm test` needs: what the lab needs, and the programs that tests use Skein with. */
const { openssl, chromium, prometheus, socat, dockerPy, cfssl, faketime, wg, wireguard, tcpdump } = requirements;
await setUp(printedSteps(process.stdout), [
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
]);
console.log("everything is there");
