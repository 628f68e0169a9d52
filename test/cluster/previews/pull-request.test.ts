import { expect, onTestFinished, test } from "vitest";
import { omit } from "../../../base/collections.ts";
import { FakeDocker } from "../../../cli/image/test/fake-docker.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { SignInFixture } from "../access/oidc/fixture.ts";
import { getState, writeFile } from "./preview-cluster.ts";

test("a pull request's job signs in, and can build, deploy and remove a preview but not production", async () => {
  const swarm = await SignInFixture.start(1);
  onTestFinished(() => swarm.stop());
  const engine = new FakeEngine();
  engine.networks = [];
  await engine.listen(swarm.leader.engineSocket);
  onTestFinished(() => engine.close());
  const { issuer } = swarm.provider;
  const claims = "--claim repository=acme/shop --claim event_name=pull_request";
  await swarm.mustAdmin(`access grant previews --role deploy --stack shop--* --issuer ${issuer} ${claims}`);
  swarm.provider.jobClaims = {
    sub: "repo:acme/shop:pull_request",
    repository: "acme/shop",
    event_name: "pull_request",
  };
  const environment = { ACTIONS_ID_TOKEN_REQUEST_URL: `${issuer}/job-token`, ACTIONS_ID_TOKEN_REQUEST_TOKEN: "job" };
  expect(await swarm.logIn({ environment }, "--grant previews")).toMatchObject({ exitCode: 0 });

  writeFile(swarm.cluster, "Dockerfile", "FROM scratch");
  writeFile(
    swarm.cluster,
    "compose.yml",
    "services: { web: { build: ., deploy: { update_config: { monitor: 1ms } } } }",
  );
  const docker = new FakeDocker(`${swarm.cluster.directory}/fake-docker`);
  docker.setImage(["base", "change"], process.arch === "x64" ? "amd64" : process.arch);
  // As in the workflow, the login's context is the current context, and no variable selects an engine.
  const deploy = (flags: string) =>
    swarm.user(`stack deploy ${flags}`, { environment: omit(docker.environment, ["DOCKER_HOST"]) });
  const listImages = () => [...getState(swarm.leader).images()].flatMap(({ owners }) => owners);
  expect(await deploy("shop")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/lacks .* stack shop: .* --preview/),
  });
  const dryRun = await deploy("--preview pr42 --dry-run shop");
  expect(dryRun.stdout, dryRun.stderr).toContain("uploads 2 of 2 layers\ncreate  service shop--pr42_web");
  expect([...getState(swarm.leader).stacks()]).toEqual([]);
  expect(listImages()).toEqual([]);
  docker.takeCalls();
  const { stdout, stderr } = await deploy("--preview pr42 shop");
  expect(docker.takeCalls().filter((call) => call.includes(" build "))).toEqual([
    expect.stringMatching(/^context:(default|desktop-linux) build /),
  ]);
  expect(listImages()).toMatchObject([{ stack: "shop--pr42", tags: ["shop--pr42_web:latest"] }]);
  expect(await swarm.mustAdmin("service ls --format {{.Replicas}}"), stderr).toBe("1/1");
  expect(stdout, stderr).toContain("Preview shop--pr42 expires in 3 days\n");
  expect(JSON.parse((await swarm.inSession("access whoami --format json")).stdout).Stacks).toEqual(["shop--*"]);
  expect(await swarm.inSession("stack rm --detach=false shop--pr42")).toMatchObject({ exitCode: 0 });
  expect(await swarm.mustAdmin("service ls --quiet")).toBe("");
  expect(listImages()).toEqual([]);
});
