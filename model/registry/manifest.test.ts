import { expect, test } from "vitest";
import { describeImage, type ManifestDocument, selectManifests } from "./manifest.ts";

const digestOf = (digit: number): string => `sha256:${String(digit).repeat(64)}`;
const platform = { os: "linux", architecture: "amd64" };
const blob = { digest: digestOf(2), size: 1, mediaType: "application/vnd.oci.image.layer.v1.tar+gzip" };
const toDocument = (fields: object): ManifestDocument => {
  const text = JSON.stringify({ schemaVersion: 2, ...fields });
  return { digest: digestOf(1), size: text.length, text };
};

test("lists a layer only once when the manifest repeats it", () => {
  const { blobs } = describeImage(digestOf(1), [toDocument({ config: blob, layers: [blob, blob] })], platform);
  expect(blobs.map(({ digest }) => digest)).toEqual([digestOf(1), digestOf(2)]);
});

test.each([
  [{ schemaVersion: 1 }, "unsupported format"],
  [{ layers: "none" }, "a list of at most 128 layers"],
  [{ layers: [{ ...blob, digest: "sha256:../x" }] }, "lacks a SHA-256 digest"],
  [{ layers: [{ ...blob, size: -1 }] }, "lacks a SHA-256 digest"],
  [{ layers: [{ ...blob, mediaType: "a/b\r\nc: d" }] }, "lacks a SHA-256 digest"],
  [{ layers: [{ ...blob, urls: ["https://example.com"] }] }, "foreign layers"],
])("rejects a manifest with the invalid fields %j", (fields, message) => {
  const document = toDocument({ config: blob, layers: [], ...fields });
  expect(() => describeImage(digestOf(1), [document], platform)).toThrow(message);
});

test("selects every variant of a platform, and skips attestation manifests", () => {
  const platforms = [platform, { ...platform, variant: "v3" }, { os: "unknown", architecture: "unknown" }];
  const index = toDocument({ manifests: platforms.map((one, at) => ({ digest: digestOf(at + 2), platform: one })) });
  expect(selectManifests(index, [platform])).toEqual([digestOf(2), digestOf(3)]);
  expect(() => selectManifests(index, [{ os: "linux", architecture: "arm64" }])).toThrow("has 0 manifests");
});
