import { describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { selectBackends } from "../../../model/task/backends.ts";
import { isLive } from "../../../model/task/task.ts";
import { ScenarioRunner } from "../scenario/runner.ts";

describe.each([
  ["full", {}],
  ["incremental", { fullReconcileMaxTasks: 0 }],
])("a default start-first update with %s reconciliation", (_, options) => {
  /** Each node has four CPUs. */
  function start(...services: readonly string[]) {
    const script = new ScenarioRunner(options);
    const play = (...lines: readonly string[]): void => {
      for (const line of lines) script.run(line);
    };
    const getTasks = () => [...script.world.state.tasks()].filter(({ serviceName }) => serviceName === "web");
    const getImage = (task) => task.spec.ContainerSpec.Image;
    play("nodes w1 w2", ...services.map((spec) => `create ${spec}`), "work", "wait 10000");
    return {
      play,
      listLive: () =>
        getTasks()
          .filter(isLive)
          .map((task) => `${getImage(task)} ${task.desiredState}`)
          .sort(),
      listBackends: () =>
        selectBackends(assertPresent(script.world.state.serviceByName("web"), "the service"), getTasks()).map(getImage),
    };
  }
  const web = "web image=web:1 port=80:80 constraint=node.hostname==w1";
  const both = ["web:1 running", "web:2 running"];
  const neighbors = [
    `${web} cpus=1`,
    "api port=81:80 cpus=1 constraint=node.hostname==w1",
    "db cpus=1 constraint=node.hostname==w1",
  ];

  test("waits for the room that another service's update is about to free", () => {
    const { play, listLive } = start(...neighbors);
    play("update api image=api:2", "wait 100", "update web image=web:2", "wait 2000", "report api.1b=running");
    play("wait 5000");
    expect(listLive()).toEqual(both);
    play("wait 500", "report api.1a=shutdown", "wait 2000");
    expect(listLive()).toEqual(both);
    play("work", "wait 5000", "work");
    expect(listLive()).toEqual(["web:2 running"]);
  });

  test("waits at most two minutes for that room", () => {
    const { play, listLive } = start(...neighbors);
    play("update api image=api:2", "wait 100", "update web image=web:2", "wait 119000");
    expect(listLive()).toEqual(both);
    play("wait 2000");
    expect(listLive()).toEqual(["web:1 running", "web:2 ready"]);
  });

  test("keeps the traffic on the old task while its node is down, and after the node returns", () => {
    const { play, listLive, listBackends } = start(`${web} cpus=1`, "db cpus=4 constraint=node.hostname==w2");
    play("kill w1", "wait 3000", "update web image=web:2", "wait 20000");
    expect(listBackends()).toEqual(["web:1"]);
    play("revive w1", "report web.1a=running", "wait 2000");
    expect([listLive(), listBackends()]).toEqual([both, ["web:1"]]);
    play("work", "wait 5000", "work");
    expect(listLive()).toEqual(["web:2 running"]);
  });

  test("does not take a node that has yet to reconnect for a lack of room", () => {
    const { play, listLive } = start(`${web} cpus=1`, "db cpus=4 constraint=node.hostname==w2");
    play("unknown w1", "update web image=web:2", "wait 2000", "revive w1", "wait 2000");
    expect(listLive()).toEqual(both);
  });
});
