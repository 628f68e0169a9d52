import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { DockerVolumeStore } from "./volume-store.ts";

test("does not report a volume that the engine has recreated for a task, unless the volume has files", async () => {
  const Labels = { "skein.recreated-for": "t1" };
  const Volumes = [
    { Name: "new", Driver: "local", Mountpoint: "/absent" },
    { Name: "recreated", Driver: "local", Mountpoint: "/absent", Labels },
    { Name: "filled", Driver: "local", Mountpoint: import.meta.dirname, Labels },
  ];
  const http = {
    call: async ({ path }: { readonly path: string }) => (path === "/volumes" ? { Volumes } : []),
    open: async () => new PassThrough(),
  } as unknown as DockerHttp; // The store uses only these two methods.
  const reports = new DockerVolumeStore(http, async () => "store").watch(new AbortController().signal);
  const iterator = reports[Symbol.asyncIterator]();
  const { value } = await iterator.next();
  await iterator.return?.();
  expect(value).toEqual([
    { name: "new", content: "empty" },
    { name: "filled", content: "data" },
  ]);
});
