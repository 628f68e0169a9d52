import { beforeEach, describe, expect, test } from "vitest";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { ContainerSpec, ServiceSpec, TaskSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { FakeManager, sample } from "../../api/test/fake-manager.ts";
import { requireAccess } from "../../control/test/features.ts";
import { authorizeServiceChange } from "./service-effects.ts";

const deployer: Caller = { name: "ci", role: "deploy" };
const shopDeployer: Caller = { ...deployer, stacks: ["shop"] };
const shopLabels = { "com.docker.stack.namespace": "shop" };
const otherStackLabels = { "com.docker.stack.namespace": "shop_admin" };
const socket = { Type: "bind", Source: "/var/run/docker.sock", Target: "/s", ReadOnly: true } as const;

let cluster: FakeManager;
beforeEach(() => {
  cluster = new FakeManager();
  const network = (id: string, name: string, Labels = {}) =>
    cluster.put("network", sample.network(id, name, { spec: { Labels } }));
  network("shopnet", "shop_net", shopLabels);
  network("othernet", "shop_admin_net", otherStackLabels);
  network("proxynet", "proxy");
  cluster.put("network", sample.network("hostnet", "host", { kind: "predefined" }));
  cluster.put("service", sample.service("other", sample.spec("shop_admin_db", { Labels: otherStackLabels })));
  cluster.put("secret", { ...sample.secret("othersecret", "shop_admin_key") });
});

/** Authorizes the command, and the service that results from storing its spec. */
function authorize(caller: Caller, command: Command): void {
  const view = cluster.view();
  requireAccess(caller, command, view);
  if (command.kind !== "createService" && command.kind !== "updateService") return;
  const before = command.kind === "updateService" ? view.service(command.id) : undefined;
  authorizeServiceChange(caller, { before, after: sample.service(before?.id ?? "new", command.spec) }, view);
}

function create(caller: Caller, spec: ServiceSpec): () => void {
  return () => authorize(caller, { kind: "createService", spec });
}

function withContainer(more: Partial<ContainerSpec>, task: Partial<TaskSpec> = {}): ServiceSpec {
  const { TaskTemplate, ...rest } = sample.spec("shop_web", { Labels: shopLabels });
  return { ...rest, TaskTemplate: { ...TaskTemplate, ...task, ContainerSpec: { Image: "busybox", ...more } } };
}

function volume(Options: Readonly<Record<string, string>>, Name = "local"): Partial<ContainerSpec> {
  const VolumeOptions = { DriverConfig: { Name, Options } };
  return { Mounts: [{ Type: "volume", Source: "shop_data", Target: "/data", VolumeOptions }] };
}

describe("settings that give root access to a node", () => {
  test.each<[string, ServiceSpec]>([
    ["a bind mount of /etc from the host", withContainer({ Mounts: [{ Type: "bind", Source: "/etc", Target: "/x" }] })],
    ["a bind mount of /var/run/docker.sock", withContainer({ Mounts: [socket] })],
    ["skein.docker-socket", withContainer({ Labels: { "skein.docker-socket": "engine" } })],
    ["a volume with custom driver options", withContainer(volume({ type: "none", o: "bind", device: "/" }))],
    ["a volume with custom driver options", withContainer(volume({ type: "nfs", o: "addr=h,rbind", device: "/" }))],
    ["a volume with custom driver options", withContainer(volume({ type: "nfs", o: '{{"rb"}}ind', device: "/" }))],
    ["a volume with custom driver options", withContainer(volume({ type: "ext4", device: "/dev/sda1" }))],
    ["the volume driver sshfs", withContainer(volume({}, "sshfs"))],
    ["skein.privileged", withContainer({ Labels: { "skein.privileged": "true" } })],
    ["skein.devices", withContainer({ Labels: { "skein.devices": "/dev/sda" } })],
    ["skein.gpus", withContainer({ Labels: { "skein.gpus": "all" } })],
    ["skein.pid", withContainer({ Labels: { "skein.pid": "host" } })],
    ["skein.ipc", withContainer({ Labels: { "skein.ipc": "host" } })],
    ["the capability SYS_ADMIN", withContainer({ CapabilityAdd: ["CHOWN", "cap_sys_admin"] })],
    ["the capability ALL", withContainer({ CapabilityAdd: ["ALL"] })],
    ["a custom or unconfined seccomp profile", withContainer({ Privileges: { Seccomp: { Mode: "unconfined" } } })],
    ["a disabled AppArmor profile", withContainer({ Privileges: { AppArmor: { Mode: "disabled" } } })],
    ["a custom SELinux context", withContainer({ Privileges: { SELinuxContext: { Disable: true } } })],
    ["the OOM score -1000", withContainer({ OomScoreAdj: -1000 })],
    ["the host network", withContainer({}, { Networks: [{ Target: "hostnet" }] })],
    ["the host network", withContainer({}, { Networks: [{ Target: "host" }] })],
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
    ["skein.take-ports", { ...withContainer({}), Labels: { ...shopLabels, "skein.take-ports": "true" } }],
  ])("requires a privileged grant for %s", (expected, spec) => {
    expect(create(deployer, spec)).toThrow(`ci (role deploy) lacks permission to use ${expected}`);
    expect(create({ ...deployer, privileged: true }, spec)).not.toThrow();
  });

  test.each<[string, ServiceSpec]>([
    ["a remote file system", withContainer(volume({ type: "nfs", o: "addr=10.0.0.9,rw", device: ":/data" }))],
    ["a volume", withContainer({ Mounts: [{ Type: "volume", Source: "any", Target: "/data" }] })],
    ["a tmpfs mount", withContainer({ Mounts: [{ Type: "tmpfs", Target: "/data" }] })],
    ["default capabilities", withContainer({ CapabilityAdd: ["NET_BIND_SERVICE", "NET_RAW"] })],
    ["namespaced sysctls", withContainer({ Sysctls: { "net.core.somaxconn": "1024" } })],
    [
      "a remote log driver",
      withContainer({}, { LogDriver: { Name: "gelf", Options: { "gelf-address": "udp://h:1" } } }),
    ],
    ["a read-only Docker socket", withContainer({ Mounts: [socket], Labels: { "skein.docker-socket": "view" } })],
  ])("does not require a privileged grant for %s", (_, spec) => {
    expect(create(deployer, spec)).not.toThrow();
  });
});

describe("a caller limited to one stack", () => {
  const onNetwork = (Target: string, Aliases: readonly string[] = []) =>
    withContainer({}, { Networks: [{ Target, Aliases }] });
  const named = (Hostname: string, Target = "proxy") => withContainer({ Hostname }, { Networks: [{ Target }] });

  test.each([
    ["db", "proxy"],
    ["db{{ .Task.Slot }}", "proxy"],
    ["{{.Service.Name}}_{{.Node.Hostname}}", "proxy"],
    ['blog_{{index .Service.Labels "zone"}}', "shop_net"],
  ])("allows a permitted hostname (hostname %s, network %s)", (hostname, network) => {
    expect(create(shopDeployer, named(hostname, network))).not.toThrow();
  });

  const labelled = (Labels: Readonly<Record<string, string>>) => ({
    ...withContainer({}),
    Labels: { ...shopLabels, ...Labels },
  });
  const mounted = (Source: string, Labels = {}) =>
    withContainer({ Mounts: [{ Type: "volume", Source, Target: "/data", VolumeOptions: { Labels } }] });

  test("allows a volume that is named after the service, unless that name can lead into another stack", () => {
    expect(create(shopDeployer, mounted("{{.Service.Name}}-{{.Task.Slot}}"))).not.toThrow();
    const spec = { ...mounted('{{.Service.Name}}{{"dmin_data"}}'), Name: "shop_a" };
    expect(create(shopDeployer, spec)).toThrow("permission to use volume");
  });

  test.each<[string, ServiceSpec]>([
    ["permission to put service shop_web outside stack shop", { ...withContainer({}), Labels: {} }],
    ["permission to put service shop_web outside stack shop", { ...withContainer({}), Labels: otherStackLabels }],
    ['permission to create service web (names must begin with "shop_")', { ...withContainer({}), Name: "web" }],
    [
      'permission to create service shop_admin_web (names must begin with "shop_")',
      { ...withContainer({}), Name: "shop_admin_web" },
    ],
    ["permission to label containers for stack shop_admin", withContainer({ Labels: otherStackLabels })],
    ["permission to label a volume for stack shop_admin", mounted("shop_data", otherStackLabels)],
    ["permission to use volume data", mounted("data")],
    ["permission to use volume shop_admin_data", mounted("shop_admin_data")],
    ["permission to use volume shop_{{", mounted('shop_{{"admin_data"}}')],
    ["permission to use volume shop_ {{-", mounted('shop_ {{- "admin_data"}}')],
    ["permission to use volume shop_a\n{{-", mounted('shop_a\n{{- "dmin_data"}}')],
    ["permission to use volume shop{{", mounted('shop{{"_admin_data"}}')],
    [
      "permission to place tasks relative to service shop_admin_db",
      labelled({ "skein.affinity": "service!=shop_admin_db" }),
    ],
    ["permission to place tasks relative to service admin_db:", labelled({ "skein.prefer": "service==admin_db" })],
    ["permission to use the DNS name shop_admin_db", onNetwork("proxy", ["shop_admin_db"])],
    ["permission to use the DNS name shop_admin_db on a network: use a hostname", named("shop_admin_db")],
    ["permission to use the DNS name blog_db{{.Task.Slot}}", named("blog_db{{.Task.Slot}}")],
    ["permission to use the DNS name shop_{{", named('shop_{{"admin_db"}}')],
    [
      "permission to use a Docker socket, which exposes all stacks",
      withContainer({ Mounts: [socket], Labels: { "skein.docker-socket": "view" } }),
    ],
  ])("denies %s", (expected, spec) => {
    expect(create(shopDeployer, spec)).toThrow(`ci (role deploy) lacks ${expected}`);
  });

  test('returns "not found" for objects of another stack', () => {
    expect(create(shopDeployer, onNetwork("othernet"))).toThrow("network othernet not found");
    expect(create(shopDeployer, onNetwork("shop_admin_net"))).toThrow("network shop_admin_net not found");
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o400 };
    const Secrets = [{ File, SecretID: "othersecret", SecretName: "shop_admin_key" }];
    expect(create(shopDeployer, withContainer({ Secrets }))).toThrow("secret shop_admin_key not found");
    for (const command of [
      { kind: "removeService", id: asId<"service">("other") },
      { kind: "stopService", id: asId<"service">("other"), stopped: true },
      { kind: "promoteService", id: asId<"service">("other") },
      { kind: "dismissRollback", id: asId<"service">("other") },
      { kind: "removeSecret", id: asId<"secret">("othersecret") },
    ] as const satisfies readonly Command[]) {
      expect(() => authorize(shopDeployer, command)).toThrow("not found");
    }
  });

  test("allows all other changes within the caller's stack", () => {
    for (const spec of [
      onNetwork("shop_net", ["web"]),
      onNetwork("proxy", ["web"]),
      mounted("shop_data", shopLabels),
      mounted(""),
      // Unlike the names of services, the names of volumes are case-sensitive.
      mounted("shop_ADMIN_data"),
      mounted("shop_data{{.Task.Slot}}"),
      labelled({ "skein.affinity": "service==db" }),
    ]) {
      expect(create(shopDeployer, spec)).not.toThrow();
    }
  });
});

describe("a privileged service created by an admin", () => {
  const update = (before: ServiceSpec, spec: ServiceSpec) => () => {
    cluster.put("service", sample.service("web", before));
    const command = { kind: "updateService", version: 1, registryAuthFrom: "spec", rollback: false, spec } as const;
    authorize(shopDeployer, { ...command, id: asId("web") });
  };
  const onHost = withContainer({ Mounts: [{ Type: "bind", Source: "/srv/{{.Service.Labels.dir}}", Target: "/x" }] });
  const fixed = withContainer({ Mounts: [{ Type: "bind", Source: "/srv", Target: "/x" }] });

  test("restricts the deploy role to scaling and relabeling the service", () => {
    expect(update(fixed, { ...fixed, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
    expect(update(fixed, { ...fixed, Labels: { ...shopLabels, tier: "a" } })).not.toThrow();
    const { TaskTemplate } = fixed;
    const ContainerSpec = { ...TaskTemplate.ContainerSpec, Image: "mine" };
    expect(update(fixed, { ...fixed, TaskTemplate: { ...TaskTemplate, ContainerSpec } })).toThrow("/srv from the host");
  });

  test("does not let the deploy role enable automatic image updates", () => {
    const following = { ...fixed, Labels: { ...shopLabels, "skein.follow": "5m" } };
    expect(update(fixed, following)).toThrow("/srv from the host");
    expect(update(following, fixed)).not.toThrow();
  });

  test.each(["command", "restore-command", "verify-command"])("does not let the deploy role add a backup %s", (key) => {
    const withCommand = (command: string): ServiceSpec => ({
      ...fixed,
      Labels: { ...shopLabels, [`skein.backup.${key}`]: command },
    });
    expect(update(fixed, withCommand("mine"))).toThrow("/srv from the host");
    expect(update(withCommand("dump"), withCommand("mine"))).toThrow("/srv from the host");
    expect(
      update(withCommand("dump"), { ...withCommand("dump"), Mode: { Replicated: { Replicas: 5 } } }),
    ).not.toThrow();
    expect(update(withCommand("dump"), fixed)).not.toThrow();
  });

  test.each(["command", "entrypoint"])("does not let the deploy role add a release %s", (key) => {
    const Labels = { ...shopLabels, [`skein.release.${key}`]: "mine" };
    expect(update(fixed, { ...fixed, Labels })).toThrow("/srv from the host");
  });

  test("does not let the deploy role add a backup command while a privileged task is still running", () => {
    const plain = withContainer({});
    const withCommand = { ...plain, Labels: { ...shopLabels, "skein.backup.command": "mine" } };
    expect(update(plain, withCommand)).not.toThrow();
    cluster.put("task", sample.task("old", sample.service("web", fixed)));
    expect(update(plain, withCommand)).toThrow("/srv from the host");
  });

  test("keeps the service's name and affinity rules when the deploy role updates it", () => {
    const Labels = { ...shopLabels, "skein.affinity": "service==shop_admin_db" };
    const withAffinity = { ...fixed, Name: "frontend", Labels };
    expect(update(withAffinity, { ...withAffinity, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
    expect(update(fixed, { ...fixed, Labels })).toThrow("permission to place tasks relative to service shop_admin_db");
    expect(update(withAffinity, { ...withAffinity, Labels: otherStackLabels })).toThrow(
      "lacks permission to put service frontend outside stack shop",
    );
  });

  describe("with templates that read the service's labels", () => {
    const { ContainerSpec: onSrv } = fixed.TaskTemplate;
    const File = { Name: "/run.sh", UID: "0", GID: "0", Mode: 0o555 };
    const withConfig = (text: string): Partial<ContainerSpec> => {
      const spec = { Name: "shop_run", Labels: shopLabels, Data: btoa(text), Templating: { Name: "golang" } };
      cluster.put("config", { ...sample.secret("run", "shop_run"), id: asId<"config">("run"), spec });
      return { Configs: [{ File, ConfigID: "run", ConfigName: "shop_run" }] };
    };
    const places: [string, (text: string) => Partial<ContainerSpec>][] = [
      ["a variable", (text) => ({ Env: [`HOOK=${text}`] })],
      ["the host name", (Hostname) => ({ Hostname })],
      ["a config", withConfig],
    ];

    test.each(places)("denies a label change when a template in %s reads the service labels", (_, put) => {
      const relabel = (text: string) => {
        const spec = withContainer({ ...onSrv, ...put(text) });
        return update(spec, { ...spec, Labels: { ...shopLabels, hook: "mine" } });
      };
      expect(relabel("{{.Service.Labels.hook}}")).toThrow("from the host");
      expect(relabel("{{.Node.Hostname}}")).not.toThrow();
    });
  });

  test("denies a label change that would redirect a mount", () => {
    expect(update(onHost, { ...onHost, Labels: { ...shopLabels, dir: "../etc" } })).toThrow("from the host");
    const taking = { ...fixed, Labels: { ...shopLabels, "skein.take-ports": "true" } };
    expect(update(fixed, taking)).toThrow("skein.take-ports");
    expect(update(taking, { ...taking, Mode: { Replicated: { Replicas: 5 } } })).not.toThrow();
  });
});

test("denies changes that the caller's role does not allow", () => {
  const removal = { kind: "removeService", id: asId<"service">("other") } as const;
  expect(() => authorize({ ...deployer, role: "view" }, removal)).toThrow("lacks the deploy role");
  const node = { kind: "removeNode", id: asId<"node">("n1"), force: true } as const;
  expect(() => authorize({ ...deployer, privileged: true }, node)).toThrow("lacks the admin role");
});

test.each(["macvlan", "ipvlan", "bridge"])("restricts %s networks to admins and privileged grants", (Driver) => {
  const lan = sample.network("lanid", "lan", { kind: "local", spec: { Driver } });
  cluster.put("network", lan);
  const privileged = { ...deployer, privileged: true } as const;
  const commands: Command[] = [
    { kind: "createNetwork", spec: lan.spec },
    { kind: "removeNetwork", id: lan.id },
  ];
  for (const command of commands) expect(() => authorize(privileged, command)).toThrow("the admin role");
  for (const Target of [lan.id, "lan"]) {
    const spec = withContainer({}, { Networks: [{ Target }] });
    expect(create(deployer, spec)).toThrow(`permission to use the ${Driver} network lan`);
    expect(create(privileged, spec)).not.toThrow();
  }
});

describe("secrets of routes", () => {
  const routed = (secret: string, host = "shop.test"): ServiceSpec =>
    sample.spec("shop_web", {
      Labels: { ...shopLabels, "skein.http.host": host, "skein.http.port": "80", "skein.http.tls": `secret:${secret}` },
    });

  test.each(["shop_admin_key", "absent"])("reports secret %s as not found to a deployer of another stack", (name) => {
    expect(create(shopDeployer, routed(name))).toThrow(`secret ${name} not found`);
  });

  test("lets a deployer keep a route secret that an admin configured, but not use it for another host", () => {
    cluster.put("service", sample.service("web", routed("shop_admin_key")));
    const update = (spec: ServiceSpec) => () =>
      authorize(shopDeployer, {
        kind: "updateService",
        id: asId("web"),
        version: 1,
        spec,
        registryAuthFrom: "spec",
        rollback: false,
      });
    expect(update(routed("shop_admin_key"))).not.toThrow();
    expect(update(routed("shop_admin_key", "other.test"))).toThrow("not found");
  });

  test("requires the admin role for a secret that is used in the ingress settings", () => {
    expect(create(deployer, routed("shop_admin_key"))).not.toThrow();
    cluster.put("ingress", {
      id: "ingress",
      meta: sample.secret("a", "a").meta,
      settings: { dnsSecret: "shop_admin_key" },
    });
    const mounted = withContainer({
      Secrets: [
        { SecretID: "othersecret", SecretName: "shop_admin_key", File: { Name: "key", UID: "0", GID: "0", Mode: 256 } },
      ],
    });
    for (const spec of [routed("shop_admin_key"), mounted]) expect(create(deployer, spec)).toThrow("the admin role");
  });
});

test("lets a deployer authenticate with a route of another stack only if that route has no allow list", () => {
  const routed = (name: string, stack: object, keys: Readonly<Record<string, string>>): ServiceSpec => {
    const labels = Object.entries({ host: "a.test", port: "80", ...keys });
    const routeLabels = Object.fromEntries(labels.map(([key, value]) => [`skein.http.${key}`, value]));
    return sample.spec(name, { Labels: { ...stack, ...routeLabels } });
  };
  const privateRoute = { "b.host": "a.test", "b.port": "80", "b.path": "/private", "b.allow": "10.0.0.0/8" };
  cluster.put("service", sample.service("sso", routed("shop_admin_sso", otherStackLabels, privateRoute)));
  const protect = (path: string) => routed("shop_web", shopLabels, { "forward-auth": `shop_admin_sso${path}` });
  expect(create(shopDeployer, protect("/check"))).not.toThrow();
  expect(create(shopDeployer, protect("/private"))).toThrow("has an allow list");
  expect(create(deployer, protect("/private"))).not.toThrow();
});

describe("volume moves", () => {
  const mount = (Source: string): ServiceSpec =>
    withContainer({ Mounts: [{ Type: "volume", Source, Target: "/data" }] });
  const move = (caller: Caller, id: string) => () =>
    authorize(caller, { kind: "moveService", id: asId(id), nodeId: asId("w2") });

  test("lets a single-stack deployer move only the services and volumes of that stack", () => {
    cluster.put("service", sample.service("own", mount("shop_data")));
    cluster.put("service", sample.service("mixed", { ...mount("shop_admin_data"), Name: "shop_mixed" }));
    expect(move(shopDeployer, "own")).not.toThrow();
    expect(move(shopDeployer, "other")).toThrow("not found");
    expect(move(shopDeployer, "mixed")).toThrow("permission to move volume shop_admin_data");
    expect(move(deployer, "mixed")).not.toThrow();
  });

  test("rejects the label skein.volume-move on a service that mounts another stack's volume", () => {
    const spec = mount("shop_admin_data");
    cluster.put("service", sample.service("mixed", spec));
    const labeled = { ...spec, Labels: { ...spec.Labels, "skein.volume-move": "on" } };
    const update = { kind: "updateService", version: 0, rollback: false, registryAuthFrom: "spec" } as const;
    expect(() => authorize(shopDeployer, { ...update, id: asId("mixed"), spec: labeled })).toThrow(
      "permission to move volume",
    );
  });
});
