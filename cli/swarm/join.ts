import { CliError } from "../../client/error.ts";
import type { Info } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { readPassword } from "../read-password.ts";
import { parseAvailability, parseListenAddress } from "./spec-flags.ts";

export const join = command({
  usage: "swarm join [OPTIONS] HOST:PORT",
  summary: "Join a swarm as a worker or manager",
  about:
    "Join a swarm through the manager at HOST:PORT. The token determines whether this node becomes a worker or a manager. It also " +
    "contains the root CA fingerprint, so the node verifies the manager before sending any data.",
  examples: [
    ["skein swarm join --token SWMTKN-1-… 10.0.0.11:2377", "Join with the command printed by 'swarm init'"],
    [
      "skein swarm join --token SWMTKN-1-… --advertise-addr eth1 10.0.0.11:2377",
      "Join a swarm, advertising the address of a specific interface",
    ],
  ],
  next: "run 'skein node ls' on a manager to check that the node has joined",
  flags: {
    token: stringFlag("Join token from 'swarm init' or 'swarm join-token'"),
    "token-stdin": boolFlag("Read the join token from stdin, so that other users cannot see it in the process list"),
    "advertise-addr": stringFlag("Advertised address (format: <ip|interface>[:port])"),
    "listen-addr": stringFlag("Listen address (default 0.0.0.0:2377)"),
    "data-path-addr": stringFlag("Address or interface to use for data path traffic"),
    availability: stringFlag('Availability of the node ("active", "pause", "drain") (default "active")'),
    "no-vote": boolFlag("Join as a manager that has no vote while the cluster has two managers"),
  },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal, signal }, values, [remote = ""]) => {
    const isFromStdin = values["token-stdin"] === true;
    if (isFromStdin && values.token !== undefined)
      throw new CliError("conflicting options: cannot specify both --token and --token-stdin", 125);
    const token = isFromStdin ? await readPassword("Join token: ", terminal, signal) : values.token;
    await api.post("/swarm/join", {
      body: {
        ListenAddr: parseListenAddress(values["listen-addr"]),
        AdvertiseAddr: values["advertise-addr"] ?? "",
        DataPathAddr: values["data-path-addr"] ?? "",
        RemoteAddrs: [remote],
        JoinToken: token ?? "",
        Availability: parseAvailability(values.availability),
        ...(values["no-vote"] === true && { NoVote: true }),
      },
    });
    const info = await api.get<Info>("/info");
    terminal.print(`This node joined a swarm as a ${info.Swarm.ControlAvailable ? "manager" : "worker"}.\n`);
    return 0;
  },
});
