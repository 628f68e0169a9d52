import { command } from "../command.ts";

export const reconnect = command({
  usage: "swarm reconnect HOST:PORT",
  summary: "Connect this node to its swarm's manager at a new address",
  about:
    "Use it after swarm restore or swarm init --force-new-cluster has given the only manager an address that this node does not know. " +
    "The node keeps its id, labels and containers. No join token is needed, because the node's certificate is still valid.",
  examples: [
    ["skein swarm reconnect 10.0.0.21:2377", "the command that swarm restore printed"],
    ["skein swarm reconnect 10.0.0.21", "with the default port"],
  ],
  next: "skein node ls on the manager shows the node as ready",
  flags: {},
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, _values, [address = ""]) => {
    await api.post("/skein/v1/reconnect", { body: { RemoteAddr: address } });
    terminal.printLine(`This node now uses the manager at ${address}.`);
    return 0;
  },
});
