import { expect, test } from "vitest";
import { getEngineImageName } from "../../../model/image/engine-name.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import { FakeManager, sample } from "../test/fake-manager.ts";
import { VisibleObjects } from "./visible-objects.ts";

const digest = `sha256:${"ab".repeat(32)}`;
const engineName = getEngineImageName("app", digest);

test.each([
  ["shop", `app:v1@${digest}`, true],
  ["bank", `app:v1@${digest}`, false],
  ["bank", engineName, false],
  ["bank", `skein.internal/app@${digest}`, false],
])(
  "shows an image from the image store only to the stack that owns it (stack %s, image %s)",
  (stack, Image, isShown) => {
    const manager = new FakeManager();
    const spec = sample.spec("web", { Labels: { "com.docker.stack.namespace": stack } });
    const service = sample.service("web", {
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { Image } },
    });
    const content = { mediaType: "", blobs: [], platforms: [], targets: [], holders: [] };
    const image: StoredImage = {
      ...content,
      id: digest,
      meta: service.meta,
      owners: [{ stack: "shop", tags: [], at: 0 }],
    };
    manager.put("service", service);
    manager.put("image", image);
    const objects = new VisibleObjects({ name: "ci", role: "deploy", stacks: [stack] }, () => manager.view());
    const names = [...objects.getVisibleImageNames()].filter((name) => name.startsWith("skein.internal/"));
    expect(names).toEqual(isShown ? [engineName] : []);
  },
);
