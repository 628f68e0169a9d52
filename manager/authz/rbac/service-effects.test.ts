import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { getScratchTask } from "../../../model/backup/scratch-task.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { mediaTypes } from "../../../model/image/image.ts";
import { getRequestedService, getServingService, isHeld } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";

const ci: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };
const admin = undefined;
const held = "skein.release.command=false";
let script: ScenarioRunner;

beforeEach(() => {
  script = new ScenarioRunner();
  for (const line of ["nodes w1 w2", "network shared"]) script.run(line);

  for (const id of ["offsite", "other"])
    run(admin, { kind: "addBackupTarget", id, target: { url: `/backups/${id}`, key: "key", credentials: {} } });
});

function run(caller: Caller | undefined, command: Command): void {
  script.world.mustRun({ ...command, ...(caller && { caller }) });
}

const getService = () => getRequestedService(assertPresent(script.world.state.serviceByName("shop_db"), "shop_db"));

/** Returns a spec as `stack deploy` sends it. `bind=PATH` adds a host mount. */
function compose(...options: readonly string[]): ServiceSpec {
  const defaults = "label=com.docker.stack.namespace=shop label=com.docker.stack.image=web network=shared";
  const [binds, rest] = [true, false].map((is) => options.filter((option) => option.startsWith("bind=") === is));
  const base = [...defaults.split(" "), "volume=shop_data:/data", "constraint=node.hostname==w1"];
  const spec = serviceSpec("shop_db", [...base, ...(rest ?? [])]);
  const { ContainerSpec } = spec.TaskTemplate;
  const hostMounts = (binds ?? []).map((bind) => ({ Type: "bind", Source: bind.slice(5), Target: "/host" }) as const);
  const Mounts = [...(ContainerSpec.Mounts ?? []), ...hostMounts];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } };
}

function create(caller: Caller | undefined, spec: ServiceSpec): void {
  run(caller, { kind: "createService", spec });
}

function update(caller: Caller | undefined, spec: ServiceSpec, rollback = false): void {
  const { id, meta } = getService();
  run(caller, { kind: "updateService", id, version: meta.version, spec, rollback, registryAuthFrom: "spec" });
}

function start(spec: ServiceSpec): void {
  create(admin, spec);
  script.run("work");
}

describe.each([
  ["an update", update],
  ["a create request for an existing name", create],
])("%s", (_, deploy) => {
  test("cannot add a backup command while the replicas keep a host mount", () => {
    start(compose("bind=/srv"));
    const spec = compose(held, "skein.backup.to=offsite", "skein.backup.command=mine");
    expect(() => deploy(ci, spec)).toThrow("could restore an admin's settings");
    expect(getService().spec.Labels["skein.backup.command"]).toBeUndefined();
  });

  test.each(["skein.ready.command=mine", "skein.primary.http=:2375/info", "skein.ready.tcp=22"])(
    "cannot add the check %s to a privileged service",
    (label) => {
      start(compose("bind=/srv"));
      expect(() => deploy(ci, compose(label))).toThrow("a bind mount of /srv");
    },
  );

  test("cannot redirect a host mount of the replicas with a label", () => {
    start(compose("bind=/srv/{{.Service.Labels.dir}}", "label=dir=shop"));
    expect(() => deploy(ci, compose(held, "label=dir=../etc"))).toThrow("from the host");
  });

  test.each(["skein.backup.to=other", "skein.volume-move=on"])(
    "cannot set %s while the replicas keep another stack's volume",
    (label) => {
      start(compose("volume=blog_data:/data", "skein.backup.to=offsite"));
      expect(() => deploy(ci, compose(held, "skein.backup.to=offsite", label))).toThrow("volume blog_data");
    },
  );

  test("cannot change the backups of the replicas by removing the labels in a held update and adding others", () => {
    start(compose("bind=/srv", "skein.backup.to=offsite", "skein.backup.command=admins"));
    deploy(ci, compose(held));
    const spec = compose(held, "skein.backup.to=offsite", "skein.backup.command=mine");
    expect(() => deploy(ci, spec)).toThrow("could restore an admin's settings");
    expect(getServingService(getService()).spec.Labels["skein.backup.command"]).toBe("admins");
  });

  test("may replace a privileged service with an unprivileged service that has a release command", () => {
    start(compose("bind=/srv"));
    deploy(ci, compose(held));
    expect(isHeld(getService())).toBe(true);
  });
});

test("lets a deployer stop, start and restart a privileged service whose templates read its labels", () => {
  start(compose("bind=/srv/{{.Service.Labels.dir}}", "label=dir=shop"));
  const { id } = getService();
  for (const stopped of [true, false]) run(ci, { kind: "stopService", id, stopped });
  run(ci, { kind: "restartService", id });
  expect(getService().spec.TaskTemplate.ForceUpdate).toBe(1);
});

test("denies both kinds of rollback to a privileged revision", () => {
  start(compose("bind=/srv"));
  update(ci, compose());
  expect(() => update(ci, compose(), true)).toThrow("a bind mount of /srv");
  expect(() => run(ci, { kind: "rollBackService", id: getService().id, revision: 1 })).toThrow("a bind mount of /srv");
});

describe("the automatic rollback to an admin's spec", () => {
  const backups = ["skein.backup.to=offsite", "skein.backup.command=mine"];
  const refusal = "while a rollback could restore an admin's settings";
  const withContainer = (spec: ServiceSpec, fields: object): ServiceSpec => ({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...fields } },
  });
  const privileged = (spec: ServiceSpec): ServiceSpec => withContainer(spec, { CapabilityAdd: ["CAP_SYS_ADMIN"] });
  const settle = (): void => {
    for (const line of ["work", "wait 60000", "work"]) script.run(line);
  };

  function createConfig(caller: Caller | undefined, Name: string, stack = "shop"): object {
    const spec = { Name, Labels: { "com.docker.stack.namespace": stack }, Data: btoa(Name) };
    run(caller, { kind: "createConfig", spec });
    const ConfigID = [...script.world.state.configs()].find((row) => row.spec.Name === Name)?.id;
    return { Configs: [{ ConfigID, ConfigName: Name, File: { Name: "/start.sh", UID: "0", GID: "0", Mode: 0o555 } }] };
  }

  test.each([
    ["a capability", () => privileged(compose())],
    ["backups of its own", () => privileged(compose("skein.backup.to=offsite"))],
    ["another stack's config", () => withContainer(compose(), createConfig(admin, "blog_start", "blog"))],
  ])("with %s cannot get a deployer's backup command, until the update has completed", (_, createSpec) => {
    start(createSpec());
    update(ci, compose("skein.backup.to=offsite"));
    script.run("work");
    expect(() => update(ci, compose(...backups))).toThrow(refusal);
    settle();
    update(ci, compose(...backups));
    expect(getService().spec.Labels["skein.backup.command"]).toBe("mine");
  });

  test("cannot get a deployer's backup command from a service without tasks", () => {
    start(privileged(compose("replicas=0")));
    expect(() => update(ci, compose(...backups))).toThrow(refusal);
  });

  test("cannot get a deployer's volume", () => {
    // A database with a new volume is not rolled back at all, so this service needs another name.
    const web = (...options: readonly string[]): ServiceSpec => ({ ...compose(...options), Name: "shop_web" });
    start(privileged(web()));
    expect(() => create(ci, web("volume+=shop_bin:/usr/local/bin"))).toThrow(refusal);
  });

  test("cannot get a deployer's config in place of a removed config", () => {
    start(privileged(withContainer(compose(), createConfig(admin, "shop_start"))));
    const [{ id }] = script.world.state.configs();
    const mine = withContainer(compose(), createConfig(ci, "shop_mine"));
    update(ci, mine);
    settle();
    expect(() => run(ci, { kind: "removeConfig", id })).toThrow('run "skein service restart shop_db"');
    run(ci, { kind: "restartService", id: getService().id });
    settle();
    run(ci, { kind: "removeConfig", id });
    expect(script.world.state.config(id)).toBeUndefined();
  });

  test("lets a deployer remove the old config together with the service", () => {
    start(privileged(withContainer(compose(), createConfig(admin, "shop_start"))));
    const [{ id }] = script.world.state.configs();
    update(ci, compose());
    settle();
    run(ci, { kind: "removeService", id: getService().id });
    run(ci, { kind: "removeConfig", id });
    expect(script.world.state.config(id)).toBeUndefined();
  });

  test("is named as the cause, also while the admin's task still runs", () => {
    start(privileged(compose()));
    expect(() => update(ci, compose(...backups))).toThrow(refusal);
  });

  test("lets a deployer ship new images, and scale, with the admin's backup command", () => {
    start(privileged(compose(...backups)));
    for (const option of ["image=web:2", "image=web:3", "replicas=2"]) update(ci, compose(...backups, option));
    expect(getService().spec.Mode.Replicated?.Replicas).toBe(2);
  });
});

test("reports a hidden network as not found although the spec has another error", () => {
  script.run("create other port=80:80");
  const Labels = { "com.docker.stack.namespace": "blog" };
  const shared = assertPresent(script.world.state.networkByName("shared"), "the network").spec;
  run(admin, { kind: "createNetwork", spec: { ...shared, Name: "blog_net", Labels } });
  for (const name of ["blog_net", "absent"])
    expect(() => create(ci, compose(`network=${name}`, "port=80:80"))).toThrow(`network ${name} not found`);
});

describe("another stack's volume", () => {
  const backupOf = (volume: string) => {
    const parts = [{ snapshot: { id: "1", tags: [] }, volume, path: "/data" }];
    return { id: "b", clusterId: "", slot: 1, time: 0, parts };
  };
  const listRequests = (volume: string): readonly Command[] => {
    const request = { id: getService().id, target: "offsite", slot: 1, nodeId: asId<"node">("w1") };
    return [
      { kind: "restoreService", ...request, backup: backupOf(volume) },
      { kind: "recoverService", ...request, backup: backupOf(volume) },
      { kind: "verifyBackup", ...request, backups: [backupOf(volume)] },
      { kind: "backUpService", ...request },
      { kind: "moveService", ...request, nodeId: asId("w2") },
    ];
  };
  beforeEach(() => start(compose("volume=blog_data:/data", "skein.backup.to=offsite")));

  test.each([
    ["the replicas keep it during a held update", [held], ["work"]],
    ["an old task still mounts it", [], []],
    ["a failure of the update would mount it again", ["onfail=rollback", "monitor=60000"], ["work"]],
  ])("cannot be backed up, restored or moved while %s", (_, options, lines) => {
    update(ci, compose("skein.backup.to=offsite", ...options));
    for (const line of lines) script.run(line);
    for (const request of listRequests("shop_data")) expect(() => run(ci, request)).toThrow("volume blog_data");
  });

  test("cannot be read from a backup after the service has stopped mounting it", () => {
    update(ci, compose("skein.backup.to=offsite"));
    // Until the update has completed, a failure could bring the mount back.
    for (const line of ["work", "wait 60000", "work"]) script.run(line);
    for (const request of listRequests("blog_data").slice(0, 3))
      expect(() => run(ci, request)).toThrow("volume blog_data");
    run(ci, { kind: "backUpService", id: getService().id });
  });
});

test("denies a deployer a backup that would contain an admin's host path", () => {
  start(compose("bind=/srv", "skein.backup.to=offsite"));
  expect(() => run(ci, { kind: "backUpService", id: getService().id })).toThrow("volume /srv");
});

test("lets a deployer restore a privileged service only from its own backups", () => {
  start(compose("bind=/srv", "skein.backup.to=offsite", "skein.volume-ignore=/host"));
  const parts = [{ snapshot: { id: "1", tags: [] }, volume: "shop_data", path: "/data" }];
  const restore = (service: string): void => {
    const backup = { id: "b", clusterId: "", service, slot: 1, time: 0, parts };
    run(ci, { kind: "restoreService", id: getService().id, target: "offsite", slot: 1, nodeId: asId("w1"), backup });
  };
  expect(() => restore("shop_mine")).toThrow("into a service with a bind mount of /srv");
  expect(() => restore("shop_db")).not.toThrow();
});

test("denies a restore from the repository of another stack", () => {
  start(compose("skein.backup.to=offsite"));
  const backup = { id: "b", clusterId: "", slot: 1, time: 0, parts: [] };
  const request = { id: getService().id, target: "offsite", slot: 1, nodeId: asId<"node">("w1"), backup };
  expect(() => run(ci, { kind: "restoreService", ...request, repository: "stacks/blog" })).toThrow("granted stacks");
});

test("does not run a deployer's verify command in a container from a later spec", () => {
  start(compose("skein.backup.to=offsite", "skein.backup.verify-command=mine"));
  const { id, meta } = getService();
  const job = { id: "j", spec: { kind: "restore", volumes: [], checkCommand: "mine" } } as const;
  const subject = { target: "offsite", repository: "shop", service: { id, name: "shop_db" }, slot: 1 };
  const verification = { ...subject, id: "r", meta, number: 1, kind: "verify", state: "running", job } as const;
  expect(getScratchTask(script.world.state, verification)).toBeDefined();
  update(admin, compose("bind=/srv", "skein.backup.to=offsite"));
  expect(getScratchTask(script.world.state, verification)).toBeUndefined();
});

describe("an image that only a deployer has pushed", () => {
  const digest = `sha256:${"1".repeat(64)}`;
  const [tagged, untagged] = [`image=app:1@${digest}`, `image=app@${digest}`];
  const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
  const stage = { kind: "stageImage", stack: "shop", digest, content, seeds: [] } as const;
  const denial = "a user without that permission pushed image";
  beforeEach(() => run(ci, { ...stage, isUnprivileged: true }));

  test.each([tagged, untagged])("gets no host mount after the deployer has put it into the service as %s", (image) => {
    create(ci, compose(image));
    for (const deploy of [create, update]) expect(() => deploy(admin, compose(image, "bind=/srv"))).toThrow(denial);
  });

  test.each([tagged, untagged])("gets a host mount when the admin follows the error's advice for %s", (image) => {
    create(ci, compose(image));
    let advice = "";
    try {
      update(admin, compose(image, "bind=/srv"));
    } catch (error) {
      advice = String(error).split(" ").at(-1) ?? "";
    }
    update(admin, compose(`image=${advice}`, "bind=/srv"));
    expect(getService().spec.TaskTemplate.ContainerSpec.Image).toContain(digest);
  });

  test("keeps its approval through later updates and rollbacks, but only for the approved privileges", () => {
    create(admin, compose(untagged, "bind=/srv"));
    update(admin, compose(untagged, "bind=/srv", "replicas=2"));
    update(ci, compose(untagged));
    update(admin, compose(), true);
    expect(() => update(admin, compose(untagged, "bind=/etc"))).toThrow(denial);
  });

  test("gets a host mount after a privileged user has pushed it too", () => {
    expect(() => create(admin, compose(tagged, "bind=/srv"))).toThrow(denial);
    run(admin, stage);
    create(admin, compose(tagged, "bind=/srv"));
  });
});

describe("the host's time zone", () => {
  function deployMount(mount: object): void {
    const spec = compose();
    const Mounts = [{ Type: "bind", Target: "/zone", ReadOnly: true, ...mount }];
    const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Mounts };
    create(ci, { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } } as ServiceSpec);
  }

  test.each(["/etc/localtime", "/etc/timezone", "/usr/share/zoneinfo"])("can be read from %s", (Source) => {
    deployMount({ Source });
    expect(getService().spec.TaskTemplate.ContainerSpec.Mounts).toMatchObject([{ Source }]);
  });

  test.each([
    { Source: "/etc/localtime", ReadOnly: false },
    { Source: "/usr/share/zoneinfo/../../../etc" },
    { Source: "/usr/share/zoneinfo", BindOptions: { Propagation: "rshared" } },
  ])("does not allow the mount %j", (mount) => {
    expect(() => deployMount(mount)).toThrow(/lacks permission .*bind mount of/);
  });
});
