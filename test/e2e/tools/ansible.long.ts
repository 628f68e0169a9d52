import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, engine, eventually, lab, root, skein } from "../harness/cluster.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* Manages a cluster with the real ansible-playbook and the community.docker collection. */

/** No registry has this image, so a pull fails without leaving the host. */
const image = "127.0.0.1:9/busybox:1";

beforeAll(async () => {
  await startSmallLab(lab, 1, 0);
  await engine("m1", "tag", "busybox", image);
});
afterAll(() => lab.down());

/** Runs the tasks that have the tag on the manager, and returns how many tasks report a change. */
async function runPlaybook(tag: string): Promise<number> {
  const variables = { endpoint: lab.endpoint("m1"), image, ansible_python_interpreter: "/usr/bin/python3" };
  const { code, stdout, stderr } = await lab.exec("m1", [
    ...["env", "LC_ALL=C.UTF-8", "ANSIBLE_HOME=/run/ansible", "ANSIBLE_REMOTE_TMP=/run/ansible/tmp"],
    ...["ansible-playbook", "--inventory=localhost,", "--connection=local", `--tags=${tag}`],
    `--extra-vars=${JSON.stringify(variables)}`,
    `${root}/test/e2e/tools/playbook.yml`,
  ]);
  expect(code, stdout + stderr).toBe(0);
  return Number(/ changed=(\d+)/.exec(stdout)?.[1]);
}

test("creates a service on the host network, and keeps its task in a second run", async () => {
  await runPlaybook("host-network");
  const listNetworks = (): Promise<string> => engine("m1", "ps", "--filter=name=agent", "--format={{.Networks}}");
  expect(await eventually("the task's container", async () => (await listNetworks()) || undefined)).toBe("host");
  const tasks = await docker("m1", "service", "ps", "-q", "agent");
  await runPlaybook("host-network");
  expect(await docker("m1", "service", "ps", "-q", "agent")).toBe(tasks);
});

test("reports no change in a second run for a container with DNS settings and labels on an overlay", async () => {
  expect([await runPlaybook("container"), await runPlaybook("container")]).toEqual([2, 0]);
});

test("keeps the cluster's settings when it rotates a join token", async () => {
  await skein("m1", "swarm", "update", "--name=production", "--log-archive-size=2g");
  const readLabels = (): Promise<string> => docker("m1", "info", "--format={{json .Swarm.Cluster.Spec.Labels}}");
  const readToken = (): Promise<string> => docker("m1", "swarm", "join-token", "-q", "worker");
  const [labels, token] = [await readLabels(), await readToken()];
  expect(labels).toContain("production");
  await runPlaybook("token");
  expect(await readToken()).not.toBe(token);
  expect(await readLabels()).toBe(labels);
});
