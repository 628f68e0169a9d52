import { expect, onTestFinished, test } from "vitest";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { SignInFixture } from "../access/oidc/fixture.ts";
import { writeFile } from "./preview-cluster.ts";

test("a pull request's job signs in, and can deploy and remove a preview but not production", async () => {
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

  writeFile(swarm.cluster, "compose.yml", "services: { web: { image: busybox } }");
  const deploy = (flags: string) => swarm.inSession(`stack deploy --detach --resolve-image never ${flags}`);
  expect((await deploy("shop")).stderr).toContain("lacks permission to deploy stack shop");
  const { stdout, stderr } = await deploy("--preview pr42 shop");
  expect(stdout, stderr).toContain("Preview shop--pr42 expires in 3 days\n");
  expect(JSON.parse((await swarm.inSession("access whoami --format json")).stdout).Stacks).toEqual(["shop--*"]);
  expect(await swarm.inSession("stack rm --detach=false shop--pr42")).toMatchObject({ exitCode: 0 });
  expect(await swarm.mustAdmin("service ls --quiet")).toBe("");
});
