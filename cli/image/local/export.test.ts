import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { getContentDigest } from "../../../base/io/digest.ts";
import { createTar, type TarEntry } from "../../../base/tar.ts";
import type { Context } from "../../command.ts";
import { createConfig, FakeDocker } from "../test/fake-docker.ts";
import { readArchive } from "./archive.ts";
import { LocalDocker } from "./docker.ts";
import { exportImage } from "./export.ts";
import type { ExportedImage } from "./exported-image.ts";
import { readRange, Spool } from "./spool.ts";

const [base, app] = [Buffer.from("base"), Buffer.from("app")];
const toJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

function createSpool(): Spool {
  const spool = new Spool({ TMPDIR: tmpdir() });
  onTestFinished(() => spool.close());
  return spool;
}

async function readLayer(image: ExportedImage, layer: Buffer): Promise<string | undefined> {
  const range = (await image.readLayers([getContentDigest(layer)])).get(getContentDigest(layer));
  return range && (await readRange(range)).toString();
}

describe("the archive of docker save", () => {
  async function read(archive: Buffer, imageId: string): Promise<ExportedImage> {
    const file = await createSpool().createFile();
    await file.writeFile(archive);
    return readArchive(file, imageId);
  }
  const toBlob = (content: Buffer): TarEntry => ({
    kind: "file",
    path: `blobs/${getContentDigest(content).replace(":", "/")}`,
    content,
  });
  const describeBlob = (content: Buffer) => ({ digest: getContentDigest(content) });
  const createManifest = (config: Buffer, layer: Buffer) =>
    toJson({ config: describeBlob(config), layers: [describeBlob(layer)] });

  test("reads a duplicate layer that is stored as a link", async () => {
    const config = createConfig([app, app]);
    const archive = createTar([
      {
        kind: "file",
        path: "manifest.json",
        content: toJson([{ Config: "c.json", Layers: ["a/layer.tar", "b/layer.tar"] }]),
      },
      { kind: "file", path: "c.json", content: config },
      { kind: "link", path: "a/layer.tar", target: "../b/layer.tar" },
      { kind: "file", path: "b/layer.tar", content: app },
    ]);
    expect(await readLayer(await read(archive, getContentDigest(config)), app)).toBe("app");
    await expect(read(archive.subarray(0, 2_000), getContentDigest(config))).rejects.toThrow("truncated");
  });

  test("reads every fully downloaded platform from the containerd image store, and skips attestations", async () => {
    const [compressed, absent] = [Buffer.from("compressed app"), Buffer.from("absent")];
    const configs = ["amd64", "arm64", "s390x"].map((architecture) => createConfig([app], architecture));
    configs.push(createConfig([app], "unknown", "unknown"));
    const manifests = configs.map((config, index) => createManifest(config, index === 2 ? absent : compressed));
    const index = toJson({ manifests: [...manifests, absent].map(describeBlob) });
    const entries = [index, ...manifests, ...configs].map(toBlob);
    entries.push({ kind: "file", path: "index.json", content: toJson({ manifests: [describeBlob(index)] }) });

    const image = await read(createTar([...entries, toBlob(compressed)]), getContentDigest(index));
    expect(image.configs.map(({ platform }) => platform.Architecture)).toEqual(["amd64", "arm64"]);
    expect(await readLayer(image, app)).toBe("compressed app");
    await expect(read(createTar(entries), getContentDigest(index))).rejects.toThrow("without its layers");
  });
});

describe("an engine on this host", () => {
  const config = createConfig([base, app]);

  /**
   * Simulates a `docker push`. Like Docker, it asks whether the registry already has a layer only if it has the layer's
   * compressed digest from an earlier transfer.
   */
  async function pushTo(repository: string, tag: string, sent: string[]): Promise<void> {
    const { origin, pathname } = new URL(`http://${repository}`);
    const send = (method: string, path: string, body?: Buffer) =>
      fetch(new URL(path, `${origin}/v2${pathname}/`), {
        method,
        headers: { connection: "close" },
        body: body && new Uint8Array(body),
      });
    for (const blob of [base, app, config]) {
      if (blob !== app && (await send("HEAD", `blobs/${getContentDigest(blob)}`)).ok) continue;
      const location = (await send("POST", "blobs/uploads/")).headers.get("location") ?? "";
      await send("PATCH", location, blob);
      await send("PUT", `${location}?digest=${getContentDigest(blob)}`);
      if (blob !== config) sent.push(blob.toString());
    }
    await send(
      "PUT",
      `manifests/${tag}`,
      toJson({ layers: [base, app].map((layer) => ({ digest: getContentDigest(layer) })) }),
    );
  }

  async function exportFrom(info: object, canConnect = true) {
    const directory = mkdtempSync(join(tmpdir(), "skein-export-"));
    const sent: string[] = [];
    const tags = new Set<string>();
    const engine = createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? "", "http://engine.test");
      const tag = searchParams.get("tag") ?? "";
      if (pathname.endsWith("/tag")) tags.add(`/images/${searchParams.get("repo")}:${tag}`);
      if (request.method === "DELETE") tags.delete(pathname);
      const repository = /^\/images\/(.*)\/push$/.exec(pathname)?.[1];
      const pushed = repository !== undefined && canConnect ? pushTo(repository, tag, sent) : Promise.resolve();
      pushed.then(() => response.end(JSON.stringify(info))).catch((error: Error) => response.destroy(error));
    });
    onTestFinished(() => {
      engine.close();
      rmSync(directory, { recursive: true });
    });
    await once(engine.listen(join(directory, "engine.sock")), "listening");
    const command = new FakeDocker(join(directory, "docker"));
    command.setImage(["base", "app"]);
    // The cast is safe, because an export uses neither the cluster's API nor the terminal.
    const context = { signal: new AbortController().signal, directory } as Context;
    const docker = new LocalDocker(context, { ...command.environment, DOCKER_HOST: `unix://${directory}/engine.sock` });
    const image = await exportImage(
      context,
      { Id: getContentDigest(config), Architecture: "amd64" },
      { docker, spool: createSpool() },
    );
    return { image, sent, tags, calls: command.takeCalls() };
  }

  test("resends a previously pushed layer only if the cluster lacks the layer, and removes the temporary tag", async () => {
    const { image, sent, tags, calls } = await exportFrom({ Name: hostname() });
    expect(await readLayer(image, app)).toBe("app");
    expect({ sent, calls }).toEqual({ sent: ["app"], calls: [] });
    expect(await readLayer(image, base)).toBe("base");
    expect(tags.size).toBe(0);
  });

  test.each([
    ["runs in a VM", { Name: "docker-desktop.test" }, true],
    ["is rootless", { Name: hostname(), SecurityOptions: ["name=rootless"] }, true],
    [
      "has the containerd store",
      { Name: hostname(), DriverStatus: [["driver-type", "io.containerd.snapshotter.v1"]] },
      true,
    ],
    ["fails to push", { Name: hostname() }, false],
  ])("is read with docker save when it %s", async (_, info, canConnect) => {
    const { image, sent, tags, calls } = await exportFrom(info, canConnect);
    expect(await readLayer(image, base)).toBe("base");
    expect({ sent, tags, calls }).toEqual({
      sent: [],
      tags: new Set(),
      calls: [expect.stringContaining("image save")],
    });
  });
});
