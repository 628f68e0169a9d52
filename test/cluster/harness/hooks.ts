import { afterEach, beforeEach } from "vitest";
import { TestCluster } from "./cluster.ts";

/** Creates a new test cluster for each test in the file. Prints the nodes' logs if the test fails, or with LOGS=1. */
export function useTestCluster(
  assign: (cluster: TestCluster) => void,
  customize?: ConstructorParameters<typeof TestCluster>[0],
): void {
  let cluster: TestCluster;
  beforeEach(() => {
    cluster = new TestCluster(customize);
    assign(cluster);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail" || process.env["LOGS"] === "1") process.stderr.write(cluster.logs);
    await cluster.close();
  });
}
