import { parseServiceSpec } from "../../../../model/parse/service-spec.ts";
import type { Catalog } from "../../src/service-form/spec/lists.ts";

export const digest = `sha256:${"ab".repeat(32)}`;

const named = (...names: readonly string[]) => names.map((name) => ({ id: `${name}-id`, name }));

export const catalog: Catalog = {
  network: named("front", "back", "spare"),
  secret: named("key", "key2"),
  config: named("site", "site2"),
};

const file = { UID: "33", GID: "34", Mode: 0o400 };
const policy = { Parallelism: 2, Delay: 1_500_000_001, Monitor: 7e9, MaxFailureRatio: 0.25, Order: "start-first" };

/** Sets every field that Skein supports, with values that are easily damaged by a conversion to text. */
export const fullSpec = parseServiceSpec({
  Name: "shop_web",
  Labels: {
    "com.docker.stack.namespace": "shop",
    "com.docker.stack.image": "docker.io/library/nginx:1.27",
    "skein.stopped": "true",
    "skein.volume-affinity": "off",
    "skein.canary": "1",
    "skein.canary.promote-after": "10m",
    "skein.http.host": "Shop.example.com, www.example.com",
    "skein.http.port": "80",
    "skein.http.sticky": "false",
    "skein.http.api.host": "api.example.com",
    "skein.http.api.port": "81",
    "skein.http.api.tls": "auto",
    empty: "",
    " padded ": " two\r\nlines ",
  },
  TaskTemplate: {
    ContainerSpec: {
      Image: `docker.io/library/nginx:1.27@${digest}`,
      Labels: { "com.docker.stack.namespace": "shop", tier: "front" },
      Command: ["/bin/sh", "-c"],
      Args: ["echo 'a b' \"$HOME\"\n# done", ""],
      Hostname: "{{.Task.Slot}}",
      Env: ["Z=last", "TWICE=1", "UNSET", "EMPTY=", "TWICE=2", "PEM=a\r\nb= "],
      Dir: "/srv",
      User: "33:33",
      Groups: ["audio"],
      Privileges: { NoNewPrivileges: true, Seccomp: { Mode: "default" }, AppArmor: { Mode: "default" } },
      Init: false,
      StopSignal: "SIGQUIT",
      TTY: true,
      OpenStdin: true,
      ReadOnly: true,
      Mounts: [
        {
          Type: "volume",
          Source: "shop_data",
          Target: "/data",
          VolumeOptions: { NoCopy: true, Subpath: "a", DriverConfig: { Name: "local", Options: { o: "addr=a,rw" } } },
        },
        { Type: "bind", Source: "/etc", Target: "/host", ReadOnly: true, BindOptions: { Propagation: "rslave" } },
        { Type: "tmpfs", Target: "/tmp", TmpfsOptions: { SizeBytes: 1_000_001, Mode: 0o1777 } },
      ],
      StopGracePeriod: 0,
      Healthcheck: { Test: ["CMD", "curl", "a b"], Interval: 61e9, Timeout: 1e6, StartInterval: 2e9, Retries: 4 },
      Hosts: ["10.0.0.1 a b"],
      DNSConfig: { Nameservers: ["10.0.0.2"], Search: ["example.com"], Options: ["ndots:1"] },
      Secrets: [
        { SecretID: "key-id", SecretName: "key", File: { Name: "first", ...file } },
        { SecretID: "key-id", SecretName: "key", File: { Name: "second", ...file } },
      ],
      Configs: [{ ConfigID: "site-id", ConfigName: "site", File: { Name: "/etc/site", ...file } }],
      Isolation: "default",
      Sysctls: { "net.core.somaxconn": "1024" },
      CapabilityAdd: ["CAP_NET_ADMIN"],
      CapabilityDrop: ["CAP_CHOWN"],
      Ulimits: [{ Name: "nofile", Soft: 1024, Hard: 2048 }],
      OomScoreAdj: 5,
    },
    Resources: {
      Limits: { NanoCPUs: 333_333_333, MemoryBytes: 100_000_001, Pids: 50 },
      Reservations: { NanoCPUs: 1e10, GenericResources: [{ DiscreteResourceSpec: { Kind: "gpu", Value: 1 } }] },
      MemorySwappiness: 0,
    },
    RestartPolicy: { Condition: "on-failure", Delay: 0, MaxAttempts: 0, Window: 3_600e9 },
    Placement: {
      Constraints: ["node.role == worker", "node.labels.disk!=hdd"],
      Preferences: [{ Spread: { SpreadDescriptor: "node.labels.zone" } }],
      MaxReplicas: 2,
      Platforms: [{ Architecture: "amd64", OS: "linux" }],
    },
    Networks: [{ Target: "front-id", Aliases: ["web", "www"], DriverOpts: { a: "b" } }, { Target: "back-id" }],
    LogDriver: { Name: "json-file", Options: { "max-size": "1m" } },
    ForceUpdate: 7,
  },
  Mode: { Replicated: { Replicas: 3 } },
  UpdateConfig: { ...policy, FailureAction: "rollback" },
  RollbackConfig: { ...policy, FailureAction: "continue" },
  EndpointSpec: {
    Ports: [
      { TargetPort: 80, PublishedPort: 8080 },
      { TargetPort: 80 },
      { TargetPort: 53, PublishedPort: 53, Protocol: "udp", PublishMode: "host" },
    ],
  },
});
