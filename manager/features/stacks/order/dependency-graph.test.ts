import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { complete } from "../../../../base/pausable.ts";
import { DependencyGraph } from "./dependency-graph.ts";

const names = [..."abcdefg"];
const name = fc.constantFrom(...names);
const conditions = ["running", "released"] as const;

test("has the same edges and groups as a graph that searches all edges for cycles", () => {
  const additions = fc.array(fc.tuple(name, fc.array(name), fc.constantFrom(...conditions)), {
    size: "medium",
    maxLength: 15,
  });
  fc.assert(
    fc.property(fc.array(fc.tuple(name, name), { maxLength: 4 }), additions, (initial, added) => {
      const dependencies = new Map(
        names.map((each) => [each, initial.flatMap(([from, to]) => (from === each ? [to] : []))]),
      );
      const graph = new DependencyGraph(dependencies);
      const edges = new Map(
        [...dependencies].map(([each, others]) => [each, new Map(others.map((other) => [other, "running"]))]),
      );
      for (const [dependency, dependents, condition] of added) {
        const earlier = new Set([dependency]);
        for (const each of earlier) for (const other of edges.get(each).keys()) earlier.add(other);
        for (const each of dependents)
          if (!earlier.has(each) && edges.get(each).get(dependency) !== "running")
            edges.get(each).set(dependency, condition);
        expect(graph.addDependents(dependency, dependents, condition)).toBe(
          !dependents.some((each) => earlier.has(each)),
        );
      }
      for (const each of names)
        for (const condition of conditions) {
          const own = edges.get(each);
          expect(graph.listDependencies([each], condition)).toEqual(
            [...own.keys()].filter((other) => own.get(other) === condition),
          );
          expect(graph.listDependents(each, condition).toSorted()).toEqual(
            names.filter((other) => edges.get(other).get(each) === condition),
          );
        }
      const groups: string[][] = [];
      for (let left = names; left.length > 0; left = left.filter((each) => !groups.at(-1).includes(each))) {
        groups.push(left.filter((each) => !left.some((other) => edges.get(each).has(other))));
        if (groups.at(-1).length > 0) continue;
        expect(() => complete(graph.listGroups())).toThrow(`dependency cycle between services: ${left.join(", ")}`);
        return;
      }
      expect(complete(graph.listGroups())).toEqual(groups);
    }),
    { numRuns: 500 },
  );
});

test("needs a constant number of steps per edge if every service waits for all earlier services", () => {
  const countPerEdge = (count: number): number => {
    const all = Array.from({ length: count }, (_, index) => `s${index}`);
    const graph = new DependencyGraph(new Map(all.map((each) => [each, []])));
    const add = vi.spyOn(Set.prototype, "add");
    try {
      for (const each of all) graph.addDependents(each, all, "released");
      return add.mock.calls.length / count ** 2;
    } finally {
      add.mockRestore();
    }
  };
  expect(countPerEdge(80) / countPerEdge(20)).toBeLessThan(1.5);
});
