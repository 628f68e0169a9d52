import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test, vi } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { WireguardDevice } from "./device.ts";
import { Encryption } from "./encryption.ts";
import { createKeyPair } from "./keys.ts";

vi.mock("./commands.ts", () => ({ findMissingPrerequisite: () => undefined }));

const directory = mkdtempSync(`${tmpdir()}/skein-encryption-`);
afterAll(() => rmSync(directory, { recursive: true }));

const options = {
  host: new NetworkStack(),
  directory,
  keyDir: `${directory}/keys`,
  log: () => {},
  isAttached: () => false,
};
const ensure = vi.spyOn(WireguardDevice.prototype, "ensure").mockResolvedValue();
const applyIgnoringMissing = vi.spyOn(options.host, "applyIgnoringMissing").mockResolvedValue();
const node = (slice: number) => ({ nodeId: asId<"node">(`n${slice}`), slice, dataPathAddress: `192.0.2.${slice}` });
const peers = [{ kind: "peer", ...node(2), wireguard: createKeyPair(`${directory}/other`, 0) }] as const;

function getDesired(secret: string): DesiredDataPlane {
  const encryption = { covers: "mesh", port: 4790, generation: 0, secret } as const;
  const mesh = { meshPool: "10.200.0.0/16", dataPathPort: 4789 };
  const self = { kind: "self", ...node(1), ...mesh, hostname: "", wantedRole: "worker", encryption } as const;
  return { self, peers, networks: new Map(), ports: [], tasks: [] };
}

/** Returns the preshared keys that a newly started process configures on the device. */
async function startWith(secret: string): Promise<unknown> {
  ensure.mockClear();
  await new Encryption(options).apply(getDesired(secret));
  return ensure.mock.lastCall?.[0].peers.map(({ presharedKey }) => presharedKey);
}

test("keeps the swarm's encryption secret with its key", async () => {
  const keys = await startWith("secret");
  expect(keys).toHaveLength(1);
  expect(await startWith("")).toEqual(keys);
  rmSync(options.keyDir, { recursive: true });
  expect(await startWith("")).toEqual([]);
});

test("adopts the keys of the previous version", () => {
  const { publicKey } = createKeyPair(`${directory}/previous`, 0);
  const keyDir = `${directory}/adopted`;
  new Encryption({
    ...options,
    keyDir,
    memoryKeys: { directory: `${directory}/previous`, isRequired: () => false },
  }).state();
  expect(new Encryption({ ...options, keyDir }).state().publicKey).toBe(publicKey);
});

test("keeps its keys off the disk for as long as that is required, without changing them", async () => {
  vi.spyOn(WireguardDevice.prototype, "hasChanged").mockReturnValue(false);
  const isRequired = vi.fn(() => false);
  const own = { ...options, keyDir: `${directory}/disk`, memoryKeys: { directory: `${directory}/memory`, isRequired } };
  const encryption = new Encryption(own);
  await encryption.apply(getDesired("secret"));
  const config = ensure.mock.lastCall;
  for (const isLocked of [true, false]) {
    expect(encryption.isDue()).toBe(false);
    isRequired.mockReturnValue(isLocked);
    expect(encryption.isDue()).toBe(true);
    await encryption.apply(getDesired("secret"));
    await new Encryption(own).apply(getDesired(""));
    expect(ensure.mock.lastCall).toEqual(config);
    expect(readdirSync(own.keyDir)).toEqual(isLocked ? [] : ["key.json", "secret"]);
  }
});

test("removes a device that was never moved into its namespace", async () => {
  await new Encryption(options).remove();
  expect(applyIgnoringMissing).toHaveBeenCalledWith([{ do: "deleteLink", link: "skein-wg" }]);
});
