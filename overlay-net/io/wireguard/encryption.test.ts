import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test, vi } from "vitest";
import { asId } from "../../../base/id.ts";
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

/** Returns the preshared keys that a newly started process configures on the device. */
async function startWith(secret: string): Promise<unknown> {
  const encryption = { covers: "mesh", port: 4790, generation: 0, secret } as const;
  const mesh = { meshPool: "10.200.0.0/16", dataPathPort: 4789 };
  const self = { kind: "self", ...node(1), ...mesh, hostname: "", wantedRole: "worker", encryption } as const;
  ensure.mockClear();
  await new Encryption(options).apply({ self, peers, networks: new Map(), ports: [], tasks: [] });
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
  new Encryption({ ...options, keyDir, previousKeyDir: `${directory}/previous` }).state();
  expect(new Encryption({ ...options, keyDir }).state().publicKey).toBe(publicKey);
});

test("removes a device that was never moved into its namespace", async () => {
  await new Encryption(options).remove();
  expect(applyIgnoringMissing).toHaveBeenCalledWith([{ do: "deleteLink", link: "skein-wg" }]);
});
