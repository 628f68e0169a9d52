import { command } from "../command.ts";

export const reconnect = command({
  usage: "swarm reconnect HOST:PORT",
  summary: "Reconnect this node to a manager at a new address",
  about:
    "Reconnect this node after 'swarm restore' or 'swarm init --force-new-cluster' has moved the only manager to a new address. " +
    "The node keeps its ID, labels and containers. No join token is needed, because the node's certificate is still valid.",
  examples: [
    ["skein swarm reconnect 10.0.0.21:2377", "Reconnect with the command printed by 'swarm restore'"],
    ["skein swarm reconnect 10.0.0.21", "Reconnect using the default port"],
  ],
  next: "run 'skein node ls' on the manager to check that the node is Ready",
  flags: {},
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, _values, [address = ""]) => {
    await api.post("/skein/v1/reconnect", { body: { RemoteAddr: address } });
    terminal.printLine(`This node now uses the manager at ${address}.`);
    return 0;
  },
});
