import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { stringFlag } from "../flag.ts";

export const reconnect = command({
  usage: "swarm reconnect [OPTIONS] [HOST:PORT]",
  summary: "Reconnect this node after an address has changed",
  about:
    "Specify HOST:PORT if the only manager has moved to a new address, and --advertise-addr if this node has a new address. " +
    "The listen address and the data path address follow the advertised address if they were equal to it. " +
    "The node keeps its ID, labels and containers. No join token is needed, because the node's certificate is still valid.",
  examples: [
    ["skein swarm reconnect 10.0.0.21:2377", "Reconnect with the command printed by 'swarm restore'"],
    ["skein swarm reconnect --advertise-addr 10.0.0.32", "Use this node's new address"],
  ],
  next: "run 'skein node ls' on a manager to check that the node is Ready",
  flags: {
    "advertise-addr": stringFlag("New advertised address of this node (format: <ip|interface>)"),
    "listen-addr": stringFlag("New listen address of this node (format: <ip|interface>)"),
    "data-path-addr": stringFlag("New address or interface of this node for data path traffic"),
  },
  arguments: { min: 0, max: 1 },
  run: async ({ api, terminal }, values, [address]) => {
    const own = {
      AdvertiseAddr: values["advertise-addr"],
      ListenAddr: values["listen-addr"],
      DataPathAddr: values["data-path-addr"],
    };
    const changed = Object.values(own).filter((value) => value !== undefined);
    if (address === undefined && changed.length === 0)
      throw new CliError("specify the manager's new address, or this node's new address with --advertise-addr");
    await api.post("/skein/v1/reconnect", { body: { RemoteAddr: address, ...own } });
    if (changed.length > 0) terminal.printLine(`This node now uses ${[...new Set(changed)].join(" and ")}.`);
    if (address !== undefined) terminal.printLine(`This node now uses the manager at ${address}.`);
    return 0;
  },
});
