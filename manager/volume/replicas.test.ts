import { describe, expect, test } from "vitest";
import { isLive } from "../../model/task/task.ts";
import { getAnonymousVolumeName } from "../../model/volume/anonymous-name.ts";
import { listHiddenDirectories } from "../control/gate/anonymous-volumes.ts";
import { planRestoreJob } from "../features/backups/restore-plan.ts";
import { getLocalRestart } from "../features/restarts/rule.ts";
import { simulateOutage } from "../plan/outage.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";
import { apply } from "../store/state.ts";
import { findSharingProblem } from "./sharing-services.ts";
import { listSidecarTasks } from "./sidecars.ts";

/** A cluster of the workers w1 and w2, whose first task runs on w1. */
function start(options: string) {
  const scenario = new ScenarioRunner();
  const run = (lines: string): string =>
    lines
      .split("; ")
      .map((line) => scenario.run(line))
      .join("\n");
  run("nodes w1 w2; availability m1 drain; store w1; store w2; holds w1; holds w2");
  run(`create db ${options}; work`);
  const { state } = scenario.world;
  const { id } = state.serviceByName("db");
  const newest = () => [...state.tasks()].findLast((task) => isLive(task) && task.desiredState !== "shutdown");
  /** Reports an anonymous volume of the first task, as its node would. */
  const keep = (target: string, content = "data", name = getAnonymousVolumeName(newest(), target)): string => {
    const report = {
      taskId: newest().id,
      state: "running",
      timestamp: 0,
      message: "",
      keptVolumes: [{ name, target }],
    };
    scenario.world.observe({ kind: "reports", nodeId: "w1", reports: [report] });
    run(`holds w1 ${name}:${content}`);
    return name;
  };
  expect([...state.tasks()][0].nodeId).toBe("w1");
  return { world: scenario.world, run, state, newest, keep, replica: () => state.replica(id, 1) };
}

const kinds = {
  volume: (options = "") => {
    const cluster = start(`volume=data:/data ${options}`.trim());
    cluster.run("holds w1 data");
    return cluster;
  },
  "host-path": (options = "") => {
    const cluster = start(`volume=/srv/db:/data ${options}`.trim());
    cluster.run("holds w1 /srv/db");
    return cluster;
  },
  anonymous: (options = "") => {
    const cluster = start(`image=db:1 ${options}`.trim());
    cluster.keep("/data");
    return cluster;
  },
};

describe.each(Object.entries(kinds))("a replica with data of the kind %s", (kind, create) => {
  test("has a row with its node and its mount", () => {
    expect(create().replica()).toMatchObject({ nodeId: "w1", mounts: [{ kind, target: "/data" }] });
  });

  test.each(["kill w1; wait 600000", "availability w1 drain; work; wait 600000"])("waits after '%s'", (lines) => {
    const { run, newest } = create();
    run(lines);
    expect(newest()).toMatchObject({ nodeId: "w1", status: { state: "pending" } });
    expect(newest().status.error).toContain("slot 1 has volume data on w1");
  });

  test("returns to its node after scaling to zero, although the other node is emptier", () => {
    const { run, newest } = create();
    run("scale db 0; work; create busy replicas=3 constraint=node.id==w1; work; wait 900000000; scale db 1");
    expect(newest()).toMatchObject({ serviceName: "db", nodeId: "w1" });
  });

  test("is explained as unable to run on another node", () => {
    expect(create().run("explain db")).toMatch(/w2.*slot 1 has volume data on w1/);
  });

  test("is reported as missing by an outage simulation", () => {
    expect(create().run("outage w1")).toContain("has volume data on w1");
  });

  test("updates stop-first in spite of its order, unless the data is shareable", () => {
    const [exclusive, shared] = ["", " skein.volume-sharing=on"].map((label) => create(`order=start-first${label}`));
    for (const { run } of [exclusive, shared]) run("update db image=db:2");
    expect([exclusive, shared].map(({ newest }) => newest().desiredState)).toEqual(["ready", "running"]);
  });

  test("fails over with skein.volume-affinity=off", () => {
    const { run, newest } = create();
    run("update db skein.volume-affinity=off; kill w1; wait 600000");
    expect(newest().nodeId).toBe("w2");
  });

  test("cannot get a canary", () => {
    expect(create().run("update db image=db:2 skein.canary=1")).toContain("a canary task");
  });
});

describe("host paths", () => {
  test("fail over on a network file system, and make the next node check that it has the mount", () => {
    const { run, newest } = start("volume=/mnt/nas:/data");
    run("holds w1 /mnt/nas:remote; kill w1; wait 600000");
    expect(newest()).toMatchObject({ nodeId: "w2", expectedVolumes: [{ name: "/mnt/nas", isRemote: true }] });
  });

  test.each(["/var/run/docker.sock:/s", "/srv/conf:/conf:ro", "/srv/log:/log skein.volume-ignore=/log"])(
    "do not hold a replica with the mount %s",
    (mount) => {
      const { run, newest } = start(`volume=${mount}`);
      run("kill w1; wait 600000");
      expect(newest().nodeId).toBe("w2");
    },
  );

  test.each(["/srv/app.conf:/etc/app.conf", "/srv/conf:/etc/nginx/conf.d", "/srv/logs:/var/log/nginx"])(
    "let a web server with the writable mount %s update start-first and fail over",
    (mount) => {
      const { run, newest } = start(`volume=${mount} order=start-first`);
      run(`holds w1 ${mount.split(":")[0]}; update db image=db:2`);
      expect(newest().desiredState).toBe("running");
      run("work; kill w1; wait 600000");
      expect(newest().nodeId).toBe("w2");
    },
  );

  test("hold a replica whose node is too old to report them", () => {
    const { run, newest } = start("volume=/srv/db:/data");
    run("holds w1 other; kill w1; wait 600000");
    expect(newest()).toMatchObject({ nodeId: "w1", status: { state: "pending" } });
  });

  test("are not predicted to move in a drain if one of them is a single file", () => {
    const { run, state, world, newest } = start(
      "volume=/srv/db:/data volume=/srv/acme.json:/acme.json skein.volume-move=on",
    );
    run("holds w1 /srv/db /srv/acme.json");
    const predict = () => simulateOutage(state, "w1", { now: world.now, features: [] }, "drain")[0];
    expect([...predict().moves]).toEqual([["w2", 1]]);
    const row = { ...state.volume("w1//srv/acme.json"), isFile: true };
    apply(state, { index: state.index + 1, nowMs: world.now, changes: [{ table: "volume", id: row.id, row }] });
    expect(predict()).toMatchObject({ moves: new Map(), reasons: [expect.stringContaining("single file")] });
    run("update db skein.volume-move=off; availability w1 drain; work");
    expect(newest().status.error).toMatch(/--availability active w1"$/);
  });

  test("attract a new service, unless its constraints select another node", () => {
    const { run, newest } = kinds["host-path"]();
    run("create cron volume=/srv/db/:/files");
    expect(newest().nodeId).toBe("w1");
    run("create other volume=/srv/db:/data constraint=node.id==w2");
    expect(newest()).toMatchObject({ nodeId: "w2", status: { state: "assigned" } });
  });
});

describe("a service that reads another service's host path", () => {
  const inStack = "label=com.docker.stack.namespace=shop";

  test.each(["/srv/db", "/srv/db/uploads", "/srv"])("runs next to the data in %s, and waits for its node", (path) => {
    const { run, newest, state } = kinds["host-path"](inStack);
    run(`create web volume=${path}:/www:ro ${inStack}; work`);
    expect(newest()).toMatchObject({ serviceName: "web", nodeId: "w1" });
    run("kill w1; wait 600000");
    const task = [...state.tasksOfService(state.serviceByName("web").id)].at(-1);
    expect(task).toMatchObject({ nodeId: "w1", status: { state: "pending" } });
    expect(task.status.error).toContain("reads a host path of another service, whose data is on w1, which is down");
  });

  test.each([
    "volume=/srv/db/app:/www:ro",
    "volume=/srv:/www:ro",
    "volume=/srv/db:/www:ro constraint=node.id==w2",
    "volume=/srv/db:/www:ro skein.volume-affinity=off",
  ])("runs on another node with %s", (options) => {
    const { run, newest } = kinds["host-path"](inStack);
    run(`create web ${options}`);
    expect(newest()).toMatchObject({ serviceName: "web", nodeId: "w2" });
  });

  test("attracts a writer that is created later", () => {
    const { run, newest } = start("volume=/srv/files:/www:ro");
    run("create app volume=/srv/files:/data");
    expect(newest()).toMatchObject({ serviceName: "app", nodeId: "w1" });
  });

  test("is predicted to follow the data in a drain", () => {
    const { run, state } = kinds["host-path"](`${inStack} skein.volume-move=on`);
    run(`create web volume=/srv/db:/www:ro ${inStack}; work`);
    const predict = () => simulateOutage(state, "w1", { now: 0, features: [] }, "drain");
    expect(predict().map(({ moves, reasons }) => [...moves, ...reasons])).toEqual([[["w2", 1]], [["w2", 1]]]);
  });

  test.each(["/srv/db/uploads", "/srv"])("is a sidecar with %s, which a move or a restore stops", (path) => {
    const { run, state } = kinds["host-path"](inStack);
    run(`create web volume=${path}:/www:ro constraint=node.id==w1 ${inStack}; work`);
    const db = state.serviceByName("db");
    expect(listSidecarTasks(state, db, "w1", ["/srv/db"])).toMatchObject([{ serviceName: "web" }]);
    expect(findSharingProblem(state, db, { volumes: ["/srv/db"], from: "w1", to: "w2" })).toContain("exclude w2");
  });
});

describe.each(["/srv/db/uploads", "/srv"])("a service that writes to %s, which overlaps with other data", (path) => {
  const inStack = "label=com.docker.stack.namespace=shop";
  const plan = { volumes: ["/srv/db"], from: "w1", to: "w2" };

  test("starts on that node, and is not left behind by a move", () => {
    const { run, newest, state } = kinds["host-path"](inStack);
    run(`create sftp volume=${path}:/files ${inStack}; work; holds w1 /srv/db ${path}`);
    expect(newest()).toMatchObject({ serviceName: "sftp", nodeId: "w1" });
    const db = state.serviceByName("db");
    expect(findSharingProblem(state, db, plan)).toContain(`its volume ${path} would stay on w1`);
    run("stop sftp; work");
    expect(findSharingProblem(state, db, plan)).toContain(`its volume ${path} would stay on w1`);
  });

  test.each([":/files", `:/var/lib/mysql ${inStack}`])("is independent with the mount %s", (rest) => {
    const { run, newest } = kinds["host-path"](inStack);
    run(`create other volume=${path}${rest}`);
    expect(newest()).toMatchObject({ serviceName: "other", nodeId: "w2" });
  });
});

describe.each(Object.entries(kinds))("a new mount inside data of the kind %s", (_, create) => {
  test.each([
    [{ Source: "uploads", Target: "/data/uploads" }, 1],
    [{ Source: "uploads", Target: "/data/uploads", ReadOnly: true }, 0],
    [{ Source: "uploads", Target: "/data/cache" }, 0],
    [{ Source: "uploads", Target: "/database" }, 0],
  ])("%o counts as %i loss", (mount, count) => {
    const { state } = create();
    const before = state.serviceByName("db");
    const after = structuredClone(before);
    const { ContainerSpec } = after.spec.TaskTemplate;
    ContainerSpec.Mounts = [...(ContainerSpec.Mounts ?? []), { Type: "volume", ...mount }];
    expect(listHiddenDirectories({ before: state, changed: [{ name: "db", before, after }] })).toHaveLength(count);
  });
});

describe("anonymous volumes", () => {
  test("pass to the next task, also under a name that the engine has chosen", () => {
    const { run, keep, newest } = start("image=db:1");
    const name = keep("/data", "data", "a".repeat(64));
    run("update db image=db:2");
    expect(newest()).toMatchObject({ nodeId: "w1", anonymousVolumes: [{ name, target: "/data" }] });
  });

  test("do not hold a replica while they have no files", () => {
    const { run, keep, newest } = start("image=web:1");
    keep("/data", "mounted");
    run("availability w1 drain; work");
    expect(newest().nodeId).toBe("w2");
  });

  test("keep a running database from overlapping with its successor before it has written a file", () => {
    const { run, keep, newest } = start("image=redis:7 order=start-first");
    keep("/data", "mounted");
    run("update db image=redis:8");
    expect(newest()).toMatchObject({ nodeId: "w1", desiredState: "ready" });
  });

  test.each([
    ["mounted", 0],
    ["data", 1],
  ])("with the content %s cause %i warnings in a restore that leaves them out", (content, count) => {
    const { keep, state } = start("image=mongo:7 volume=data:/data/db");
    keep("/data/configdb", content);
    const backup = { parts: [{ volume: "data", snapshot: "s" }] };
    const input = { kind: "restore", service: state.serviceByName("db"), slot: 1, nodeId: "w1", backup };
    expect(planRestoreJob(state, input, "run").warnings).toHaveLength(count);
  });

  test("cannot be claimed under the name of another service's volume", () => {
    const { keep, replica } = start("image=db:1");
    keep("/data", "data", "shop_orders");
    expect(replica()).toBeUndefined();
  });

  test.each([
    ["scale db 0; work", 0],
    ["stop db; work", 0],
    ["update db skein.volume-ignore=/data; work", 1],
    ["rm db; work", 1],
  ])("after '%s', %i are released", (lines, count) => {
    const { run, replica } = kinds.anonymous();
    run(lines);
    expect([replica().released.length, replica().mounts.filter(({ kind }) => kind === "anonymous").length]).toEqual([
      count,
      1 - count,
    ]);
  });

  test("return with a rollback, and their row ends with the last copy", () => {
    const { run, replica, newest } = kinds.anonymous();
    run("update db skein.volume-ignore=/data force; work; update db label=skein.volume-ignore force");
    expect([replica().released, newest().anonymousVolumes?.length]).toEqual([[], 1]);
    run("rm db; work; holds w1");
    expect(replica()).toBeUndefined();
  });
});

describe("a second server on a database's files", () => {
  const postgres = "image=postgres:16 volume=data:/var/lib/postgresql/data";

  test.each([postgres, "image=redis:7 volume=/srv/redis:/data"])("is refused for %s", (options) => {
    const { run } = start(options);
    expect(run("scale db 2")).toContain("would run 2 database servers");
    expect(run(`create new replicas=3 ${options}`)).toContain("would run 3 database servers");
  });

  /** The previous version accepted two servers without the label. */
  function inheritServers(options: string) {
    const { run, world, state } = start(`${postgres} replicas=2 skein.volume-sharing=on ${options}`.trim());
    const service = state.serviceByName("db");
    const row = { ...service, spec: { ...service.spec, Labels: {} } };
    apply(state, { index: state.index + 1, nowMs: world.now, changes: [{ table: "service", id: row.id, row }] });
    return run;
  }

  test("may stay after an upgrade, but is not updated while it shares a node", () => {
    const run = inheritServers("constraint=node.hostname==w1");
    expect(run("update db label=team=a")).not.toContain("database servers");
    expect(run("update db force")).toContain("would run 2 database servers");
    expect(run("update db force replicas=1")).not.toContain("database servers");
  });

  test("is updated after an upgrade if it has its own node", () => {
    expect(inheritServers("")("update db force")).not.toContain("database servers");
  });

  test("is refused for another stack on the same host path", () => {
    const inStack = (name: string) => `image=redis:7 volume=/srv/redis:/data label=com.docker.stack.namespace=${name}`;
    expect(start(inStack("a")).run(`create b_db ${inStack("b")}`)).toContain("would start a second server");
  });

  test.each([
    ["image=gitea:2 volume=/srv/git:/data", true],
    ["image=gitea:2 volume=/srv/git:/data skein.volume-sharing=on", false],
    ["image=indexer:1 volume=/srv/git:/data", false],
  ])("of any application is refused for another stack with %s: %s", (options, isRefused) => {
    const { run } = start("image=gitea:1 volume=/srv/git:/data label=com.docker.stack.namespace=a");
    const output = run(`create b_git ${options} label=com.docker.stack.namespace=b`);
    expect(output.includes("would start a second server")).toBe(isRefused);
  });

  test.each([`${postgres} max=1`, postgres.replace("data:", "data-{{.Task.Slot}}:")])(
    "is not implied by %s",
    (options) => {
      expect(start(options).run("scale db 2")).toContain("db.2a");
    },
  );
});

describe("replicas that mount the same files", () => {
  const listNodes = ({ state }) => [...state.tasks()].filter(isLive).map(({ nodeId }) => nodeId);

  test("start on one node", () => {
    const cluster = start("replicas=3 volume=uploads:/uploads");
    cluster.run("work");
    expect(listNodes(cluster)).toEqual(["w1", "w1", "w1"]);
  });

  test.each(["volume", "host-path"])("join the only copy of the kind %s", (kind) => {
    const cluster = kinds[kind]();
    cluster.run("scale db 2");
    expect(listNodes(cluster)).toEqual(["w1", "w1"]);
  });

  test.each(["volume=uploads:/uploads max=1", "volume=c:/var/cache/app", "volume=/mnt/nas:/data"])(
    "spread with %s",
    (options) => {
      expect(listNodes(start(`replicas=2 ${options}`))).toEqual(["w1", "w2"]);
    },
  );
});

test("refuses a mount that would hide an anonymous volume, unless it mounts that volume", () => {
  const { world, state, replica } = kinds.anonymous();
  const { id, meta, spec } = state.serviceByName("db");
  const mount = (name: string) => {
    const next = serviceSpec("db", [`volume=${name}:/data`], spec);
    return world.turn([
      {
        kind: "updateService",
        id,
        version: meta.version,
        spec: next,
        registryAuthFrom: "spec",
        rollback: false,
        by: "admin",
      },
    ]).results[0];
  };
  expect(mount("new").losses).toMatchObject([
    { Kind: "data", Message: expect.stringContaining(replica().mounts[0].name) },
  ]);
  expect(mount(replica().mounts[0].name)).not.toBeInstanceOf(Error);
});

test.each([
  ["data", undefined],
  ["remote", "externalData"],
])("a host path with the content %s blocks a local restart: %s", (content, blocker) => {
  const { run, state, newest } = start("volume=/srv/db:/data");
  run(`holds w1 /srv/db:${content}`);
  expect(getLocalRestart(state, state.serviceByName("db"), newest()).blockedBy).toBe(blocker);
});

test("refuses to end the standby copy of an anonymous volume", () => {
  const { world, state, run } = kinds.anonymous();
  run("update db skein.standby=1h");
  const { id, meta, spec } = state.serviceByName("db");
  expect(spec.Labels).toHaveProperty(["skein.standby"]);
  const update = {
    kind: "updateService",
    id,
    version: meta.version,
    registryAuthFrom: "spec",
    rollback: false,
    by: "admin",
  };
  const [result] = world.turn([{ ...update, spec: { ...spec, Labels: {} } }]).results;
  expect(result.losses).toMatchObject([{ Name: "standby:db:/data" }]);
});
