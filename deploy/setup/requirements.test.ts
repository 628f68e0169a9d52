import assert from "node:assert/strict";
import { test } from "vitest";
import { planSetup, requirements } from "./requirements.ts";

const missing = [requirements.dockerd, requirements.nft];

test("reports that the host is ready when no requirement is missing", () => {
  assert.deepEqual(planSetup({ linux: true, root: true, namespaces: true, manager: undefined, missing: [] }), {
    kind: "ready",
  });
});

test("installs the missing packages when run as root on Debian", () => {
  const plan = planSetup({ linux: true, root: true, namespaces: true, manager: "apt", missing });
  assert.deepEqual(plan, { kind: "install", packages: ["docker.io", "nftables"] });
});

test("lists the missing packages and the install command on other distributions", () => {
  const plan = planSetup({ linux: true, root: true, namespaces: true, manager: "dnf", missing });
  assert.deepEqual(plan, {
    kind: "refuse",
    reason: [
      "Missing on this host:",
      "  dockerd: the container engine",
      "  nft: nftables rules",
      "",
      "To install, run:",
      "  dnf install moby-engine nftables",
      "Nothing was changed.",
    ].join("\n"),
  });
});

test("asks a non-root user to rerun as root, and prefixes the install command with sudo", () => {
  const plan = planSetup({ linux: true, root: false, namespaces: false, manager: "apt", missing });
  const reason = plan.kind === "refuse" ? plan.reason : "";
  assert.match(reason, /sudo apt-get install --no-install-recommends docker\.io nftables/);
  assert.match(reason, /Run the command again as root/);
});

test("installs nothing when root cannot create namespaces", () => {
  const plan = planSetup({ linux: true, root: true, namespaces: false, manager: "apt", missing });
  assert.match(plan.reason, /requires network and mount namespaces.*--privileged/s);
});

test("requires root even when no requirement is missing", () => {
  const plan = planSetup({ linux: true, root: false, namespaces: false, manager: "apt", missing: [] });
  assert.equal(plan.kind, "refuse");
});
