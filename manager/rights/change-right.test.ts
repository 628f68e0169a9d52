import { beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import type { Caller } from "../../model/cluster/access.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { ContainerSpec, ServiceSpec, TaskSpec } from "../../model/service/spec.ts";
import { FakeManager, sample } from "../api/test/fake-manager.ts";
import { requireRightTo } from "./change-right.ts";

const deployer: Caller = { name: "ci", role: "deploy" };
const ofShop: Caller = { ...deployer, stacks: ["shop"] };
const inShop = { "com.docker.stack.namespace": "shop" };
const inOther = { "com.docker.stack.namespace": "shop_admin" };
const socket = { Type: "bind", Source: "/var/run/docker.sock", Target: "/s", ReadOnly: true } as const;

let cluster: FakeManager;
beforeEach(() => {
  cluster = new FakeManager();
  const network = (id: string, name: string, Labels = {}) =>
    cluster.put("network", sample.network(id, name, { spec: { Labels } }));
  network("shopnet", "shop_net", inShop);
  network("othernet", "shop_admin_net", inOther);
  network("proxynet", "proxy");
  cluster.put("network", sample.network("hostnet", "host", { kind: "predefined" }));
  cluster.put("service", sample.service("other", sample.spec("shop_admin_db", { Labels: inOther })));
  cluster.put("secret", { ...sample.secret("othersecret", "shop_admin_key") });
});

function create(caller: Caller, spec: ServiceSpec): () => void {
  return () => requireRightTo(caller, { kind: "createService", spec }, cluster.view());
}

function withContainer(more: Partial<ContainerSpec>, task: Partial<TaskSpec> = {}): ServiceSpec {
  const { TaskTemplate, ...rest } = sample.spec("shop_web", { Labels: inShop });
  return { ...rest, TaskTemplate: { ...TaskTemplate, ...task, ContainerSpec: { Image: "busybox", ...more } } };
}

function volume(Options: Readonly<Record<string, string>>, Name = "local"): Partial<ContainerSpec> {
  const VolumeOptions = { DriverConfig: { Name, Options } };
  return { Mounts: [{ Type: "volume", Source: "shop_data", Target: "/data", VolumeOptions }] };
}

describe("what gives root on a node needs a right of its own", () => {
  test.each<[string, ServiceSpec]>([
    ["a mount of /etc of the host", withContainer({ Mounts: [{ Type: "bind", Source: "/etc", Target: "/x" }] })],
    ["a mount of /var/run/docker.sock", withContainer({ Mounts: [socket] })],
    ["skein.docker-socket", withContainer({ Labels: { "skein.docker-socket": "engine" } })],
    ["a volume with options of its own", withContainer(volume({ type: "none", o: "bind", device: "/" }))],
    ["a volume with options of its own", withContainer(volume({ type: "nfs", o: "addr=h,rbind", device: "/" }))],
    ["a volume with options of its own", withContainer(volume({ type: "nfs", o: '{{"rb"}}ind', device: "/" }))],
    ["a volume with options of its own", withContainer(volume({ type: "ext4", device: "/dev/sda1" }))],
    ["the volume driver sshfs", withContainer(volume({}, "sshfs"))],
    ["skein.privileged", withContainer({ Labels: { "skein.privileged": "true" } })],
    ["skein.devices", withContainer({ Labels: { "skein.devices": "/dev/sda" } })],
    ["skein.gpus", withContainer({ Labels: { "skein.gpus": "all" } })],
    ["skein.pid", withContainer({ Labels: { "skein.pid": "host" } })],
    ["skein.ipc", withContainer({ Labels: { "skein.ipc": "host" } })],
    ["the capability SYS_ADMIN", withContainer({ CapabilityAdd: ["CHOWN", "cap_sys_admin"] })],
    ["the capability ALL", withContainer({ CapabilityAdd: ["ALL"] })],
    ["a seccomp profile", withContainer({ Privileges: { Seccomp: { Mode: "unconfined" } } })],
    ["no AppArmor profile", withContainer({ Privileges: { AppArmor: { Mode: "disabled" } } })],
    ["an SELinux context", withContainer({ Privileges: { SELinuxContext: { Disable: true } } })],
    ["the OOM score -1000", withContainer({ OomScoreAdj: -1000 })],
    ["the network host", withContainer({}, { Networks: [{ Target: "hostnet" }] })],
    ["the network host", withContainer({}, { Networks: [{ Target: "host" }] })],
    [
      "skein.mesh-address",
      withContainer({}, { Networks: [{ Target: "proxy", DriverOpts: { "skein.mesh-address": "10.200.1.9" } }] }),
    ],
    ["the log driver awslogs", withContainer({}, { LogDriver: { Name: "awslogs" } })],
    [
      "the log option syslog-address",
      withContainer({}, { LogDriver: { Name: "syslog", Options: { "syslog-address": "unixgram:///run/x" } } }),
    ],
    ...[
      ["syslog", "syslog-address", "UNIX:///run/x"],
      ["fluentd", "fluentd-address", "Unix:///run/x"],
      ["syslog", "syslog-tls-key", "etc/ssl/private/host.key"],
      ["syslog", "syslog-tls-cert", "./etc/ssl/host.pem"],
      ["syslog", "syslog-tls-ca-cert", "dev/zero"],
      ["splunk", "splunk-capath", "dev/zero"],
    ].map(([Name = "", option = "", value = ""]): [string, ServiceSpec] => [
      `the log option ${option}`,
      withContainer({}, { LogDriver: { Name, Options: { [option]: value } } }),
    ]),
    ["skein.take-ports", { ...withContainer({}), Labels: { ...inShop, "skein.take-ports": "true" } }],
  ])("%s", (words, spec) => {
    expect(create(deployer, spec)).toThrow(`ci (role deploy) lacks the right to use ${words}`);
    expect(create({ ...deployer, privileged: true }, spec)).not.toThrow();
  });

  test.each<[string, ServiceSpec]>([
    ["files of other machines", withContainer(volume({ type: "nfs", o: "addr=10.0.0.9,rw", device: ":/data" }))],
    ["a volume", withContainer({ Mounts: [{ Type: "volume", Source: "any", Target: "/data" }] })],
    ["memory", withContainer({ Mounts: [{ Type: "tmpfs", Target: "/data" }] })],
    ["usual capabilities", withContainer({ CapabilityAdd: ["NET_BIND_SERVICE", "NET_RAW"] })],
    ["sysctls, which are the container's", withContainer({ Sysctls: { "net.core.somaxconn": "1024" } })],
    ["logs for a server", withContainer({}, { LogDriver: { Name: "gelf", Options: { "gelf-address": "udp://h:1" } } })],
    ["a Docker socket that only reads", withContainer({ Mounts: [socket], Labels: { "skein.docker-socket": "view" } })],
  ])("%s is no such thing", (_, spec) => {
    expect(create(deployer, spec)).not.toThrow();
  });
});

describe("a caller of one stack", () => {
  const onNetwork = (Target: string, Aliases: readonly string[] = []) =>
    withContainer({}, { Networks: [{ Target, Aliases }] });
  const named = (Hostname: string, Target = "proxy") => withContainer({ Hostname }, { Networks: [{ Target }] });

  test.each([
    ["db", "proxy"],
    ["db{{ .Task.Slot }}", "proxy"],
    ["{{.Service.Name}}_{{.Node.Hostname}}", "proxy"],
    ['blog_{{index .Service.Labels "zone"}}', "shop_net"],
  ])("may use the hostname %s on network %s", (hostname, network) => {
    expect(create(ofShop, named(hostname, network))).not.toThrow();
  });

  const labelled = (Labels: Readonly<Record<string, string>>) => ({
    ...withContainer({}),
    Labels: { ...inShop, ...Labels },
  });
  const mounted = (Source: string, Labels = {}) =>
    withContainer({ Mounts: [{ Type: "volume", Source, Target: "/data", VolumeOptions: { Labels } }] });

  test.each<[string, ServiceSpec]>([
    ["service shop_web in stack shop", { ...withContainer({}), Labels: {} }],
    ["service shop_web in stack shop", { ...withContainer({}), Labels: inOther }],
    ['a name for service web that begins with "shop_"', { ...withContainer({}), Name: "web" }],
    ['a name for service shop_admin_web that begins with "shop_"', { ...withContainer({}), Name: "shop_admin_web" }],
    ["the right to label containers for stack shop_admin", withContainer({ Labels: inOther })],
    ["the right to label a volume for stack shop_admin", mounted("shop_data", inOther)],
    ["the right to use volume data", mounted("data")],
    ["the right to use volume shop_admin_data", mounted("shop_admin_data")],
    ["the right to use volume shop_{{", mounted('shop_{{"admin_data"}}')],
    ["the right to use volume shop_ {{-", mounted('shop_ {{- "admin_data"}}')],
    ["the right to use volume shop_a\n{{-", mounted('shop_a\n{{- "dmin_data"}}')],
    ["the right to use volume shop{{", mounted('shop{{"_admin_data"}}')],
    ["the right to place tasks by service shop_admin_db", labelled({ "skein.affinity": "service!=shop_admin_db" })],
    ["the right to place tasks by service admin_db:", labelled({ "skein.prefer": "service==admin_db" })],
    ["the right to answer for the name shop_admin_db", onNetwork("proxy", ["shop_admin_db"])],
    ["the right to answer for the name shop_admin_db on a network: use a hostname", named("shop_admin_db")],
    ["the right to answer for the name blog_db{{.Task.Slot}}", named("blog_db{{.Task.Slot}}")],
    ["the right to answer for the name shop_{{", named('shop_{{"admin_db"}}')],
    [
      "the right to use a Docker socket, which shows all stacks",
      withContainer({ Mounts: [socket], Labels: { "skein.docker-socket": "view" } }),
    ],
  ])("lacks %s", (words, spec) => {
    expect(create(ofShop, spec)).toThrow(`ci (role deploy) lacks ${words}`);
  });

  test("finds nothing of another one", () => {
    expect(create(ofShop, onNetwork("othernet"))).toThrow("network othernet not found");
    expect(create(ofShop, onNetwork("shop_admin_net"))).toThrow("network shop_admin_net not found");
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o400 };
    const Secrets = [{ File, SecretID: "othersecret", SecretName: "shop_admin_key" }];
    expect(create(ofShop, withContainer({ Secrets }))).toThrow("secret shop_admin_key not found");
    for (const command of [
      { kind: "removeService", id: asId<"service">("other") },
      { kind: "stopService", id: asId<"service">("other"), stopped: true },
      { kind: "removeSecret", id: asId<"secret">("othersecret") },
    ] as const satisfies readonly Command[]) {
      expect(() => requireRightTo(ofShop, command, cluster.view())).toThrow("not found");
    }
  });

  test("may do all the rest", () => {
    for (const spec of [
      onNetwork("shop_net", ["web"]),
      onNetwork("proxy", ["web"]),
      mounted("shop_data", inShop),
      mounted(""),
      mounted("shop_data{{.Task.Slot}}"),
      labelled({ "skein.affinity": "service==db" }),
    ]) {
      expect(create(ofShop, spec)).not.toThrow();
    }
  });
});

describe("what an admin has set up", () => {
  const update = (before: ServiceSpec, spec: ServiceSpec) => () => {
    cluster.put("service", sample.service("web", before));
    const command = { kind: "updateService", version: 1, registryAuthFrom: "spec", rollback: false, spec } as const;
    requireRightTo(ofShop, { ...command, id: asId("web") }, cluster.view());
  };
  const onHost = withContainer({ Mounts: [{ Type: "bind", Source: "/srv/{{.Service.Labels.dir}}", Target: "/x" }] });
  const fixed = withContainer({ Mounts: [{ Type: "bind", Source: "/srv", Target: "/x" }] });

  test("may be scaled and relabelled, but runs nothing else", () => {
    expect(update(fixed, { ...fixed, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
    expect(update(fixed, { ...fixed, Labels: { ...inShop, tier: "a" } })).not.toThrow();
    const { TaskTemplate } = fixed;
    const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image: "mine" };
    expect(update(fixed, { ...fixed, TaskTemplate: { ...TaskTemplate, ContainerSpec } })).toThrow("/srv of the host");
  });

  test("keeps its name, and its place beside other stacks", () => {
    const Labels = { ...inShop, "skein.affinity": "service==shop_admin_db" };
    const beside = { ...fixed, Name: "frontend", Labels };
    expect(update(beside, { ...beside, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
    expect(update(fixed, { ...fixed, Labels })).toThrow("the right to place tasks by service shop_admin_db");
    expect(update(beside, { ...beside, Labels: inOther })).toThrow("lacks service frontend in stack shop");
  });

  describe("whose templates read the service's labels", () => {
    const { ContainerSpec: onSrv } = fixed.TaskTemplate;
    const File = { Name: "/run.sh", UID: "0", GID: "0", Mode: 0o555 };
    const withConfig = (text: string): Partial<ContainerSpec> => {
      const spec = { Name: "shop_run", Labels: inShop, Data: btoa(text), Templating: { Name: "golang" } };
      cluster.put("config", { ...sample.secret("run", "shop_run"), id: asId<"config">("run"), spec });
      return { Configs: [{ File, ConfigID: "run", ConfigName: "shop_run" }] };
    };
    const places: [string, (text: string) => Partial<ContainerSpec>][] = [
      ["a variable", (text) => ({ Env: [`HOOK=${text}`] })],
      ["the host name", (Hostname) => ({ Hostname })],
      ["a config", withConfig],
    ];

    test.each(places)("in %s keeps them", (_, put) => {
      const relabel = (text: string) => {
        const spec = withContainer({ ...onSrv, ...put(text) });
        return update(spec, { ...spec, Labels: { ...inShop, hook: "mine" } });
      };
      expect(relabel("{{.Service.Labels.hook}}")).toThrow("of the host");
      expect(relabel("{{.Node.Hostname}}")).not.toThrow();
    });
  });

  test("does not get another meaning by its labels", () => {
    expect(update(onHost, { ...onHost, Labels: { ...inShop, dir: "../etc" } })).toThrow("of the host");
    const taking = { ...fixed, Labels: { ...inShop, "skein.take-ports": "true" } };
    expect(update(fixed, taking)).toThrow("skein.take-ports");
    expect(update(taking, { ...taking, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
  });
});

test("whoever only looks changes nothing, and nobody but admins changes nodes and the swarm", () => {
  const removal = { kind: "removeService", id: asId<"service">("other") } as const;
  expect(() => requireRightTo({ ...deployer, role: "view" }, removal, cluster.view())).toThrow("lacks the role deploy");
  const node = { kind: "removeNode", id: asId<"node">("n1"), force: true } as const;
  expect(() => requireRightTo({ ...deployer, privileged: true }, node, cluster.view())).toThrow("lacks the role admin");
});

test.each(["macvlan", "ipvlan", "bridge"])("a %s network is admin's to make, and a privilege to use", (Driver) => {
  const lan = sample.network("lanid", "lan", { kind: "local", spec: { Driver } });
  cluster.put("network", lan);
  const privileged = { ...deployer, privileged: true } as const;
  const commands: Command[] = [
    { kind: "createNetwork", spec: lan.spec },
    { kind: "removeNetwork", id: lan.id },
  ];
  for (const command of commands)
    expect(() => requireRightTo(privileged, command, cluster.view())).toThrow("the role admin");
  for (const Target of [lan.id, "lan"]) {
    const spec = withContainer({}, { Networks: [{ Target }] });
    expect(create(deployer, spec)).toThrow(`the right to use the ${Driver} network lan`);
    expect(create(privileged, spec)).not.toThrow();
  }
});
