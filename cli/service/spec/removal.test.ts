import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { skein } from "../../test/session.ts";
import { type Stub, startStub } from "../../test/stub.ts";
import type { Row } from "../../test/stub-state.ts";

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
  const [source = {}] = stub.state.stored.secret.values();
  stub.state.stored.secret.set("keys", {
    ...source,
    ID: "secret2aaaaaaaaaaaaaaaaaa",
    Spec: { Name: "keys", Labels: {} },
  });
  await run("create", "--no-resolve-image", "--name", "web", ...allFlags, "nginx");
});
afterEach(() => stub.stop());

const run = (...args: readonly string[]) => {
  const [verb = "", ...rest] = args;
  return skein(["service", verb, "-d", ...rest], { host: stub.host });
};

const allFlags = [
  ...["-l", "a=1", "-l", "ab=1", "-l", "b,c=1", "--container-label", "c=1", "-e", "A=1", "-e", "AB=1"],
  ...["--constraint", "node.role==worker", "--placement-pref", "spread=node.labels.zone"],
  ...["--secret", "key", "--secret", "source=keys,target=other", "--config", "source=key,target=/etc/app.conf"],
  ...["--mount", "type=volume,source=data,target=/data", "--mount", "type=volume,source=data,target=/data/more"],
  ...["-p", "8080:80", "-p", "8081:80", "-p", "81", "-p", "target=90,published=90,mode=host"],
  ...["--network", "front", "--network", "back", "--host", "db:10.0.0.9", "--host", "db:10.0.0.8"],
  ...["--dns", "1.1.1.1", "--dns-search", "a.example", "--dns-option", "ndots:2", "--group", "5", "--group", "55"],
  ...["--generic-resource", "gpu=2", "--sysctl", "a.b=1", "--ulimit", "nofile=5:6"],
];

/**
 * Runs an update. Returns the items that the update removed from the spec's lists and maps, and the items that it
 * added, as strings.
 */
async function change(...args: readonly string[]) {
  const before = flattenItems(getCurrentSpec());
  const { exitCode, stderr } = await run("update", ...args, "web");
  const after = flattenItems(getCurrentSpec());
  const removed = before.filter((item) => !after.includes(item));
  return { exitCode, stderr, gone: removed, come: after.filter((item) => !before.includes(item)) };
}

// The cast is safe, because the service was created above.
const getCurrentSpec = (): Row => [...stub.state.services.values()][0]?.["Spec"] as Row;

function flattenItems(value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, member]) => {
    const isBranch = typeof member === "object" && member !== null && /^(\D+)$/.test(key);
    return isBranch && key !== "File"
      ? flattenItems(member)
      : [`${/^\d+$/.test(key) ? "" : `${key} `}${describeItem(member)}`];
  });
}

function describeItem(member: unknown): string {
  if (typeof member !== "object" || member === null) return String(member);
  // The cast is safe, because null and strings were handled above.
  const { SecretName, ConfigName, File, Target, PublishedPort, TargetPort, ...rest } = member as Row;
  if (File !== undefined) return `${String(SecretName ?? ConfigName)} at ${String((File as Row)["Name"])}`;
  if (TargetPort !== undefined) return `${String(PublishedPort ?? "")}:${String(TargetPort)}`;
  return Target === undefined ? JSON.stringify(rest) : String(Target);
}

describe("removes only the specified item", () => {
  test.each<[string, readonly string[]]>([
    ["--label-rm a", ["a 1"]],
    ["--label-rm b,c", ["b,c 1"]],
    ["--label-rm a,ab", ["a 1", "ab 1"]],
    ["--label-rm a --label-rm ab", ["a 1", "ab 1"]],
    ["--container-label-rm c", ["c 1"]],
    ["--env-rm A", ["A=1"]],
    ["--constraint-rm node.role==worker", ["node.role==worker"]],
    ["--constraint-rm node.role\u00a0==\u00a0worker", ["node.role==worker"]],
    ["--placement-pref-rm spread=node.labels.zone", ['{"Spread":{"SpreadDescriptor":"node.labels.zone"}}']],
    ["--secret-rm key", ["key at key"]],
    ["--secret-rm secret1", ["key at key"]],
    ["--secret-rm secret2aaaaa", ["keys at other"]],
    ["--secret-rm other", ["keys at other"]],
    ["--secret-rm /run/secrets/other", ["keys at other"]],
    ["--secret-rm key,secret2aaaaaaaaaaaaaaaaaa", ["key at key", "keys at other"]],
    ["--secret-rm source=keys,target=other", ["keys at other"]],
    ["--config-rm key", ["key at /etc/app.conf"]],
    ["--config-rm config1", ["key at /etc/app.conf"]],
    ["--config-rm /etc/app.conf", ["key at /etc/app.conf"]],
    ["--mount-rm /data", ["/data"]],
    ["--mount-rm /data/", ["/data"]],
    ["--mount-rm type=volume,source=data,target=/data", ["/data"]],
    ["--mount-rm src=data", ["/data", "/data/more"]],
    ["--publish-rm 80", ["8080:80", "8081:80"]],
    ["--publish-rm 8080:80", ["8080:80"]],
    ["--publish-rm target=80,published=8081", ["8081:80"]],
    ["--publish-rm 8081-8082:80", ["8081:80"]],
    ["--publish-rm target=90,mode=host", ["90:90"]],
    ["--network-rm front", ["netfront"]],
    ["--network-rm netfront", ["netfront"]],
    ["--network-rm front,back", ["netback", "netfront"]],
    ["--host-rm db:10.0.0.9", ["10.0.0.9 db"]],
    ["--host-rm db", ["10.0.0.9 db", "10.0.0.8 db"]],
    ["--dns-rm 1.1.1.1", ["1.1.1.1"]],
    ["--dns-search-rm a.example", ["a.example"]],
    ["--dns-option-rm ndots:2", ["ndots:2"]],
    ["--group-rm 5", ["5"]],
    ["--generic-resource-rm gpu", ['{"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}']],
    ["--sysctl-rm a.b", ["a.b 1"]],
    ["--sysctl-rm a.b=1", ["a.b 1"]],
    ["--ulimit-rm nofile", ['{"Name":"nofile","Hard":6,"Soft":5}']],
  ])("%s", async (line, removed) => {
    const args = line.split(" ").map((word) => word.replaceAll("\u00a0", " "));
    expect(await change(...args)).toEqual({ exitCode: 0, stderr: "", gone: removed, come: [] });
  });

  test("matches a port by its automatically assigned published port", async () => {
    const [id, row = {}] = [...stub.state.services][0] ?? [""];
    const Ports = [{ Protocol: "tcp", TargetPort: 81, PublishedPort: 30_000, PublishMode: "ingress" }];
    stub.state.services.set(id, { ...row, Endpoint: { Ports } });
    expect(await change("--publish-rm", "30000:81")).toMatchObject({ stderr: "", gone: [":81"] });
  });
});

describe("lists the current values when a removal flag matches nothing", () => {
  test.each([
    ["--label-rm z", "a, ab, b,c"],
    ["--label-rm a=1", "a, ab, b,c"],
    ["--container-label-rm z", "c"],
    ["--env-rm Z", "A, AB"],
    ["--constraint-rm node.role==x", "node.role==worker"],
    ["--placement-pref-rm spread=x", "spread=node.labels.zone"],
    ["--secret-rm ke", "key, keys"],
    ["--secret-rm secret2", "key, keys"],
    ["--config-rm app.conf", "key"],
    ["--mount-rm data", "/data, /data/more"],
    ["--mount-rm type=volume", "/data, /data/more"],
    ["--mount-rm source=other,target=/data", "/data, /data/more"],
    ["--publish-rm 8080", "8080:80/tcp, 8081:80/tcp, 81/tcp, target=90,published=90,protocol=tcp,mode=host"],
    ["--publish-rm 9999:80", "8080:80/tcp"],
    ["--publish-rm 80/udp", "8080:80/tcp"],
    ["--host-rm db:1.1.1.1", "db:10.0.0.9, db:10.0.0.8"],
    ["--dns-rm 1.1.1", "1.1.1.1"],
    ["--dns-search-rm example", "a.example"],
    ["--dns-option-rm ndots", "ndots:2"],
    ["--group-rm 555", "5, 55"],
    ["--sysctl-rm a", "a.b"],
    ["--ulimit-rm no", "nofile"],
  ])("%s", async (line, current) => {
    const { stderr, ...rest } = await change(...line.split(" "));
    expect(stderr).toContain(`warning: ${line} matches nothing (current values: ${current}`);
    expect(rest).toEqual({ exitCode: 0, gone: [], come: [] });
  });

  test.each([
    ["--network-rm zz", "--network-rm zz matches nothing (current values: back, front)\n"],
    ["--generic-resource-rm fpga", "--generic-resource-rm fpga matches nothing (current values: gpu)\n"],
  ])("%s fails without changing the service", async (line, stderr) => {
    expect(await change(...line.split(" "), "--label-add", "n=1")).toEqual({ exitCode: 1, stderr, gone: [], come: [] });
  });

  test("warns when the network or credential spec to remove is missing", async () => {
    await run("update", "--network-rm", "back", "web");
    expect(await change("--network-rm", "back")).toMatchObject({
      exitCode: 0,
      stderr: "warning: --network-rm back matches nothing (current values: front)\n",
    });
    expect(await change("--credential-spec", "")).toMatchObject({
      exitCode: 0,
      stderr: 'warning: --credential-spec "" matches nothing (current values: none)\n',
    });
  });

  test("truncates a long list of current values in the warning", async () => {
    const more = Array.from({ length: 30 }, (_, index) => ["--label-add", `l${index + 10}=1`]).flat();
    await run("update", ...more, "web");
    expect((await change("--label-rm", "z")).stderr).toMatch(
      /\(current values: a, ab, b,c, l10, .*, l26 and 13 more\)\n$/,
    );
  });
});

describe("removing and adding the same item in one command", () => {
  test.each<[string, readonly string[], readonly string[]]>([
    ["--label-rm a --label-add a=2", ["a 1"], ["a 2"]],
    ["--env-rm A --env-add A=2", ["A=1"], ["A=2"]],
    ["--secret-rm secret1 --secret-add source=keys,target=key", ["key at key"], ["keys at key"]],
    ["--secret-rm secret1 --secret-add source=secret2aaaaaaaaaaaaaaaaaa,target=key", ["key at key"], ["keys at key"]],
    ["--secret-rm keys --secret-add secret2aaaaaaaaaaaaaaaaaa", ["keys at other"], ["keys at keys"]],
    ["--config-rm /etc/app.conf --config-add source=key,target=/new", ["key at /etc/app.conf"], ["key at /new"]],
    ["--mount-rm /data --mount-add type=volume,source=new,target=/data", [], []],
    ["--publish-rm 8080:80 --publish-add 8080:80", [], []],
    ["--publish-rm 80 --publish-add target=80,published=8080", ["8081:80"], []],
    ["--publish-rm 8080:80 --publish-add 8080:81", ["8080:80"], ["8080:81"]],
    ["--network-rm front --network-add front", [], []],
    ["--constraint-rm node.role==worker --constraint-add node.role==worker", [], []],
    ["--host-rm db --host-add db:10.0.0.9", ["10.0.0.8 db"], []],
    ["--dns-rm 1.1.1.1 --dns-add 1.1.1.1", [], []],
    ["--group-rm 5 --group-add 5", [], []],
    [
      "--generic-resource-rm gpu --generic-resource-add gpu=3",
      ['{"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}'],
      ['{"DiscreteResourceSpec":{"Kind":"gpu","Value":3}}'],
    ],
    ["--sysctl-rm a.b --sysctl-add a.b=2", ["a.b 1"], ["a.b 2"]],
  ])("%s", async (line, removed, come) => {
    expect(await change(...line.split(" "))).toEqual({ exitCode: 0, stderr: "", gone: removed, come });
  });

  test("replaces a mount", async () => {
    await run("update", "--mount-rm", "/data", "--mount-add", "type=volume,source=new,target=/data", "web");
    expect(getCurrentSpec()).toMatchObject({
      TaskTemplate: {
        ContainerSpec: {
          Mounts: [
            { Source: "data", Target: "/data/more" },
            { Source: "new", Target: "/data" },
          ],
        },
      },
    });
  });

  test("allows one command to both add and remove the same generic resource", async () => {
    await run("update", "--generic-resource-rm", "gpu", "web");
    expect(await change("--generic-resource-rm", "gpu", "--generic-resource-add", "gpu=3")).toMatchObject({
      exitCode: 0,
      come: ['{"DiscreteResourceSpec":{"Kind":"gpu","Value":3}}'],
    });
  });
});

test("keeps reserved GPUs when an unrelated limit is updated", async () => {
  const [id, row = {}] = [...stub.state.services][0] ?? [""];
  const GenericResources = ["one", "two"].map((Value) => ({ NamedResourceSpec: { Kind: "gpu", Value } }));
  const spec = getCurrentSpec();
  const TaskTemplate = { ...(spec["TaskTemplate"] as Row), Resources: { Reservations: { GenericResources } } };
  stub.state.services.set(id, { ...row, Spec: { ...spec, TaskTemplate } });
  await run("update", "--limit-pids", "5", "web");
  expect(getCurrentSpec()).toMatchObject({ TaskTemplate: { Resources: { Reservations: { GenericResources } } } });
});

describe("`node update --label-rm`", () => {
  const update = async (...args: readonly string[]) => {
    const outcome = await skein(["node", "update", ...args, "w1"], { host: stub.host });
    const [sent] = stub.writes().slice(-1);
    // The cast is safe, because the request bodies are specs.
    return { ...outcome, labels: (sent?.body as Row | undefined)?.["Labels"] };
  };

  test("keeps a label when one command both removes and adds it", async () => {
    expect(await update("--label-rm", "disk")).toMatchObject({ exitCode: 0, labels: {} });
    expect(await update("--label-rm", "disk", "--label-add", "disk=hdd")).toMatchObject({ labels: { disk: "hdd" } });
    expect(await update("--label-rm", "zone", "--label-add", "zone=a")).toMatchObject({
      labels: { disk: "ssd", zone: "a" },
    });
  });

  test("fails when the label does not exist, as docker does", async () => {
    const stderr = "--label-rm dis matches nothing (current values: disk)\n";
    expect(await update("--label-rm", "dis")).toMatchObject({ exitCode: 1, stderr });
    expect(stub.writes()).toHaveLength(1);
  });
});
