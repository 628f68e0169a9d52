import { assertPresent } from "../../../../base/assert.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { type BlobDescriptor, mediaTypes, type StoredImage } from "../../../../model/image/image.ts";
import type { ImageCopy } from "../../../../model/image/node-protocol.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { NodeDescription } from "../../../../model/node/node.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import { nodeStatus } from "../../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../../plan/scenario/runner.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";

/** Returns a readable fake digest. That is safe because commands do not parse digests. */
export const digestOf = (name: string): string => `sha256:${name}`;

export const blobOf = (name: string, size = 1): BlobDescriptor => ({
  digest: digestOf(name),
  size,
  mediaType: mediaTypes.gzipLayer,
});

/** A scenario whose nodes m1 (the leader), w1, w2, w3 and w4 have an image store. */
export class ImageScenario extends ScenarioRunner {
  readonly reports = new Map<NodeId, Map<string, ImageCopy>>();

  constructor() {
    super();
    this.run("nodes w1 w2 w3 w4");
  }

  describe(name: string, part: Partial<NodeDescription>): void {
    const before = assertPresent(this.world.state.node(asId(name))?.description, "the node's description");
    const status = { ...nodeStatus(asId(name), "ready"), description: { ...before, ...part } };
    this.world.observe(status);
  }

  setState(state: "ready" | "down" | "unknown", ...names: readonly string[]): void {
    this.world.observe(...names.map((name) => nodeStatus(asId(name), state)));
  }

  /** Submits a command. Returns "ok", or the status and message of the error. */
  submit(command: Command): string {
    const [result] = this.world.turn([command]).results;
    return result instanceof SkeinError ? `${result.http} ${result.message}` : "ok";
  }

  image(name: string): StoredImage | undefined {
    return this.world.state.image(digestOf(name));
  }

  stage(name: string, { stack = "", seed = "m1", layers = [] as readonly BlobDescriptor[], source = "" } = {}): string {
    const content = { mediaType: mediaTypes.manifest, blobs: [blobOf(name), ...layers], platforms: [] };
    const cached = source === "" ? {} : { source };
    return this.submit({ kind: "stageImage", stack, digest: digestOf(name), content, seeds: [asId(seed)], ...cached });
  }

  /** Stages the image, simulates its download by the selected nodes, and tags it. */
  push(name: string, tag: string, options: Parameters<ImageScenario["stage"]>[1] = {}): void {
    this.stage(name, options);
    this.place();
    this.report(name, "complete", ...(this.image(name)?.targets ?? []));
    this.world.mustRun({ kind: "tagImage", stack: options.stack ?? "", digest: digestOf(name), name: tag });
  }

  report(name: string, state: ImageCopy["state"], ...nodes: readonly string[]): void {
    const copy = {
      digest: digestOf(name),
      state,
      ...(state === "complete" && { blobCount: this.image(name)?.blobs.length ?? 0 }),
      ...(state === "failed" && { error: "disk full" }),
    };
    for (const node of nodes)
      this.reports.set(asId(node), new Map(this.reports.get(asId(node))).set(copy.digest, copy));
    this.place();
  }

  /** Runs image placement, and returns the number of changed records. */
  place(leader = "m1"): number {
    return this.world.mustRun({ kind: "placeImages", leaderId: asId(leader), reports: this.reports }).changes.length;
  }

  /**
   * Creates or updates a service that uses the image. `isShared` simulates a caller who has access to the image. The
   * image is then shared with the service's stack.
   */
  deploy(service: string, image: string, { stack = "", isShared = false, options = "" } = {}): string {
    const parsed = serviceSpec(service, [`image=app:1@${digestOf(image)}`, ...options.split(" ").filter(Boolean)]);
    const spec = { ...parsed, Labels: stack === "" ? {} : { [stackLabel]: stack } };
    const fields = { spec, ...(isShared && { storedImage: digestOf(image) }) };
    const existing = this.world.state.serviceByName(service);
    if (existing === undefined) return this.submit({ kind: "createService", ...fields });
    const { id, meta } = existing;
    return this.submit({
      kind: "updateService",
      id,
      version: meta.version,
      registryAuthFrom: "spec",
      rollback: false,
      ...fields,
    });
  }
}
