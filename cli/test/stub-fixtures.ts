import type { Row } from "./stub-state.ts";

/* Read-only fixtures for the stub's cluster. */

export const created = new Date(Date.now() - 3 * 3_600_000).toISOString();

export const nodes: readonly Row[] = [
  {
    ID: "node1aaaaaaaaaaaaaaaaaaaa",
    Version: { Index: 9 },
    CreatedAt: created,
    Spec: { Role: "manager", Availability: "active", Labels: {} },
    Description: {
      Hostname: "m1",
      Platform: { Architecture: "x86_64", OS: "linux" },
      Resources: { NanoCPUs: 4_000_000_000, MemoryBytes: 4_294_967_296 },
      Engine: { EngineVersion: "20.10.24" },
    },
    Status: { State: "ready", Addr: "10.0.0.11" },
    ManagerStatus: { Leader: true, Reachability: "reachable", Addr: "10.0.0.11:2377" },
  },
  {
    ID: "node2aaaaaaaaaaaaaaaaaaaa",
    Version: { Index: 12 },
    CreatedAt: created,
    Spec: { Role: "worker", Availability: "drain", Labels: { disk: "ssd" } },
    Description: {
      Hostname: "w1",
      Platform: { Architecture: "x86_64", OS: "linux" },
      Engine: { EngineVersion: "20.10.24" },
    },
    Status: { State: "ready", Addr: "10.0.0.12" },
  },
];

export const nodeExplanations: readonly Row[] = [
  { NodeID: "node2aaaaaaaaaaaaaaaaaaaa", Hostname: "w1", Fits: true, Tasks: 1, Reasons: [] },
  {
    NodeID: "node1aaaaaaaaaaaaaaaaaaaa",
    Hostname: "m1",
    Fits: false,
    Tasks: 0,
    Reasons: ["needs 2 CPUs, 0.5 free", "host port tcp/80 is in use"],
  },
];

export const outage: Row = {
  Hostname: "m1",
  KeepsMajority: false,
  Services: [
    { ServiceID: "web", ServiceName: "web", Tasks: 3, Moves: [{ Hostname: "w1", Tasks: 2 }], Reasons: ["no room"] },
    { ServiceID: "api", ServiceName: "api", Tasks: 1, Moves: [{ Hostname: "w1", Tasks: 1 }], Reasons: [] },
  ],
};

export const swarm: Row = {
  ID: "clusteraaaaaaaaaaaaaaaaaa",
  Version: { Index: 3 },
  Spec: {
    Name: "default",
    Labels: {},
    Orchestration: { TaskHistoryRetentionLimit: 5 },
    Raft: { SnapshotInterval: 10_000, ElectionTick: 10, HeartbeatTick: 1 },
    Dispatcher: { HeartbeatPeriod: 5_000_000_000 },
    CAConfig: { NodeCertExpiry: 7_776_000_000_000_000 },
    TaskDefaults: {},
    EncryptionConfig: { AutoLockManagers: false },
  },
  TLSInfo: { TrustRoot: "-----BEGIN CERTIFICATE-----\nroot\n-----END CERTIFICATE-----\n" },
  JoinTokens: { Worker: "SWMTKN-1-root-worker", Manager: "SWMTKN-1-root-manager" },
};

export const info: Row = {
  ID: "engine",
  Name: "m1",
  ServerVersion: "0.1.0",
  Swarm: {
    NodeID: "node1aaaaaaaaaaaaaaaaaaaa",
    NodeAddr: "10.0.0.11",
    LocalNodeState: "active",
    ControlAvailable: true,
    Nodes: 2,
    Managers: 1,
    RemoteManagers: [{ NodeID: "node1aaaaaaaaaaaaaaaaaaaa", Addr: "10.0.0.11:2377" }],
  },
};
