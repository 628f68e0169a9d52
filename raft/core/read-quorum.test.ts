import { expect, test } from "vitest";
import { CoreNetwork } from "../test/core-network.ts";

const heartbeatTicks = 3;

function start(voters: readonly number[]) {
  const net = new CoreNetwork(voters, { voters }, { usesFastestReadQuorum: true, heartbeatTicks });
  net.elect(1);
  let lastId = 0;
  /** Requests a read, and returns the receivers of its heartbeats. */
  const read = (): readonly number[] => {
    net.seen.length = 0;
    net.core(1).read(++lastId);
    net.settle();
    return net.seen.flatMap(({ kind, to }) => (kind === "heartbeat" ? [to] : []));
  };
  return { net, read };
}

test.each([
  { voters: [1, 2, 3], quorum: [2] },
  { voters: [1, 2, 3, 4, 5], quorum: [2, 3] },
])("confirms further reads with $quorum until the next periodic heartbeat", ({ voters, quorum }) => {
  const { net, read } = start(voters);
  expect([read(), read(), read()]).toEqual([voters.slice(1), quorum, quorum]);
  net.tick(1, heartbeatTicks);
  expect(read()).toEqual(voters.slice(1));
  expect(net.reads).toHaveLength(4);
});

test("confirms a read at the next periodic heartbeat when the selected member has failed", () => {
  const { net, read } = start([1, 2, 3]);
  read();
  net.passes = ({ to }) => to !== 2;
  read();
  expect(net.reads).toHaveLength(1);
  net.tick(1, heartbeatTicks);
  expect(net.reads).toHaveLength(2);
  expect(read()).toEqual([3]);
  expect(net.reads).toHaveLength(3);
});

test("asks all members when the selected members are no longer a quorum", () => {
  const { net, read } = start([1, 2, 3]);
  read();
  net.change(1, { kind: "remove", id: 2, address: "" });
  expect(read()).toEqual([3]);
  expect(net.reads).toHaveLength(2);
});
