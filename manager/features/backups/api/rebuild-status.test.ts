import { expect, test } from "vitest";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { mediaTypes } from "../../../../model/image/image.ts";
import { asId } from "../../../../model/shared/id.ts";
import { getCluster } from "../../../control/check.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { createDraft, type Draft } from "../../../store/draft.ts";
import { restoreService } from "../control/requests.ts";
import { Simulation } from "../control/test/simulation.ts";
import { getRebuildStatus } from "./rebuild-status.ts";

/** Returns the state during a rebuild in which every node is from the backup. */
function beginRebuild({ state, service, nodes }: Simulation): Draft {
  const draft = createDraft(state);
  draft.put("cluster", { ...getCluster(draft), rebuild: { serviceIds: [service.id], nodeIds: [...nodes.keys()] } });
  return draft;
}

test.each([
  ["ready", []],
  ["down", ["db"]],
] as const)("lists the services without their image when the node with the image is %s", (status, names) => {
  const id = `sha256:${"a".repeat(64)}`;
  const simulation = new Simulation().deploy(`image=db@${id}`);
  simulation.setStatus("w2", status);
  const draft = beginRebuild(simulation);
  const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
  const owners = [{ stack: "", tags: [], at: 0 }];
  draft.put("image", { id, meta: newMeta(0), ...content, owners, targets: [], holders: [asId("w2")] });
  expect(getRebuildStatus(draft).MissingImages).toEqual(names);
});

test("rejects the recovery from a dump whose image is lost, but only during a rebuild", () => {
  const id = `sha256:${"a".repeat(64)}`;
  const dump = ["skein.backup.command=dump", "skein.backup.restore-command=load", "skein.backup.volumes=data"];
  const simulation = new Simulation().deploy(`image=db@${id}`, ...dump);
  simulation.backUp();
  simulation.settle().setStatus("w1", "down");
  const recover = (draft: Draft) => {
    const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
    const owners = [{ stack: "", tags: [], at: 0 }];
    draft.put("image", { id, meta: newMeta(0), ...content, owners, targets: [], holders: [asId("w1")] });
    const request = {
      id: simulation.service.id,
      slot: 1,
      target: "offsite",
      backup: simulation.backups[0],
      nodeId: "w2",
    };
    const context = { now: simulation.leader.now, mint: () => "run", features: [] };
    return restoreService(draft, { kind: "recoverService", ...request }, context);
  };
  expect(() => recover(beginRebuild(simulation))).toThrow("the dump needs the image of service db");
  expect(recover(createDraft(simulation.state)).id).toBeDefined();
});

test("loads no dump into a primary while one member has survived", () => {
  const simulation = new Simulation().settle();
  const labels = ["backup.to=offsite", "backup.command=dump", "backup.restore-command=load", "primary.tcp=1"];
  const options = ["volume=db-{{.Task.Slot}}:/data", "replicas=3", ...labels.map((label) => `skein.${label}`)];
  simulation.run({ kind: "createService", spec: serviceSpec("db", options) });
  simulation.settle();
  for (const name of ["w1", "w2"]) simulation.setStatus(name, "down");
  expect(getRebuildStatus(beginRebuild(simulation)).PendingDumps).toEqual([]);
  simulation.setStatus("m1", "down");
  expect(getRebuildStatus(beginRebuild(simulation)).PendingDumps).toMatchObject([{ Service: "db" }]);
});
