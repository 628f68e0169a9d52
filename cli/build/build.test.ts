import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { loadCompose } from "../../client/compose/load/loader.ts";
import { setUpImageTest } from "../image/test/setup.ts";
import { toBuildCommand } from "./command-line.ts";

async function setUp(services: object, rest: object = {}) {
  const setup = await setUpImageTest();
  const { directory, run, cluster, docker } = setup;
  writeFileSync(join(directory, "Dockerfile"), "FROM scratch");
  writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services, ...rest }));
  const getTask = (key: string) => cluster.world.state.serviceByName(`shop_${key}`)?.spec.TaskTemplate;
  return {
    ...setup,
    getTask,
    getImage: (key: string) => getTask(key)?.ContainerSpec.Image,
    deploy: (...flags: readonly string[]) =>
      run(["stack", "deploy", "--detach", "--resolve-image=never", ...flags, "shop"], {
        environment: { TOKEN: "hunter2" },
      }),
    takeBuilds: () => docker.takeCalls().filter((call) => call.includes(" build ")),
  };
}

describe("stack deploy", () => {
  test("deploys a built image by digest, and changes the service only when the image changes", async () => {
    const { deploy, docker, store, getTask, getImage } = await setUp({ web: { build: "." } });
    expect(await deploy()).toMatchObject({ exitCode: 0, stderr: "" });
    expect(store.images).toMatchObject([{ Stack: "shop", Tags: ["shop_web:latest"] }]);
    expect(getImage("web")).toBe(`shop_web:latest@${store.images[0]?.Digest}`);
    const first = getTask("web");

    await deploy();
    expect(getTask("web")).toEqual(first);
    await deploy("--no-build");
    expect(getImage("web")).toBe(first?.ContainerSpec.Image);

    docker.setImage(["base", "v2"]);
    await deploy();
    expect(getImage("web")).toBe(`shop_web:latest@${store.images[0]?.Digest}`);
    expect(getImage("web")).not.toBe(first?.ContainerSpec.Image);
    expect(store.uploads.toSorted()).toEqual(["base", "v1", "v2"]);
  });

  test("exports an unchanged image again only if too few nodes have a copy of it", async () => {
    const { deploy, docker, store } = await setUp({ web: { build: "." } });
    await deploy();
    docker.takeCalls();
    expect((await deploy()).stdout).toContain("Image shop_web:latest is up to date");
    expect(docker.takeCalls().join()).not.toContain("save");
    store.images = store.images.map((image) => ({ ...image, Nodes: image.Nodes.slice(1) }));
    expect((await deploy()).stdout).toContain("Pushed shop_web:latest to m1, w1");
  });

  test("builds once for two services with the same build section", async () => {
    const { deploy, takeBuilds, getImage } = await setUp({ web: { build: "." }, worker: { build: "." } });
    await deploy();
    expect(takeBuilds()).toEqual([expect.stringContaining("--tag=shop_web:latest --tag=shop_worker:latest")]);
    expect(getImage("worker")).toBe(getImage("web")?.replace("shop_web", "shop_worker"));
  });

  test("builds a shared image once, and uses it in every service that refers to it", async () => {
    const web = { build: ".", image: "app" };
    const { deploy, takeBuilds, getImage } = await setUp({ web, api: web, worker: { image: "app:latest" } });
    await deploy();
    expect(takeBuilds()).toHaveLength(1);
    expect(getImage("web")).toContain("@sha256:");
    expect([getImage("api"), getImage("worker")]).toEqual([getImage("web"), getImage("web")]);
  });

  test.each([
    ["all nodes", {}, ["amd64", "arm64"]],
    [
      "the nodes that its constraints allow",
      { deploy: { placement: { constraints: ["node.hostname==n1"] } } },
      ["arm64"],
    ],
    ["its platform", { platform: "linux/arm64/v8" }, ["arm64"]],
    ["build.platforms", { build: { platforms: ["linux/amd64"] } }, ["amd64"]],
  ])("chooses the build platforms of a service from %s", async (_, keys, expected) => {
    const { deploy, docker, store, takeBuilds, getTask } = await setUp({ web: { build: ".", ...keys } });
    store.architectures = ["x86_64", "aarch64", "x86_64"];
    docker.setImage(["arm"], "arm64");
    await deploy();
    expect(takeBuilds().map((call) => /--platform=linux\/(\S+)/.exec(call)?.[1])).toEqual(expected);
    expect(getTask("web")?.Placement?.Platforms?.map(({ Architecture }) => Architecture)).toEqual(expected);
  });

  test("deploys nothing when the builder leaves the previous image in the engine", async () => {
    const { deploy, docker, getImage } = await setUp({ web: { build: "." } });
    await deploy();
    const first = getImage("web");
    docker.write("container-builder", "");
    expect(await deploy()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("did not load the image") });
    expect(getImage("web")).toBe(first);
  });

  test.each([
    ["the builder alias", {}, { aliases: { builder: "buildx" } }, {}, "buildx build --load"],
    ["BUILDX_BUILDER", {}, {}, { BUILDX_BUILDER: "multi" }, "buildx build --load"],
    ["an exported cache", { cache_to: ["type=gha"] }, {}, {}, "buildx build --load"],
    ["an inline cache", { cache_to: ["type=inline"] }, {}, {}, "build"],
    ["the legacy builder", {}, { aliases: { builder: "buildx" } }, { DOCKER_BUILDKIT: "0" }, "build"],
  ])(
    "chooses the build command for %s, and removes its temporary tag",
    async (_, build, config, variables, command) => {
      const { run, docker, directory } = await setUp({ web: { build } });
      writeFileSync(join(directory, "config.json"), JSON.stringify(config));
      const environment = { ...variables, DOCKER_CONFIG: directory };
      expect(await run(["stack", "deploy", "--detach", "shop"], { environment })).toMatchObject({ exitCode: 0 });
      const calls = docker.takeCalls();
      const [tag] = /skein-build:\w+/.exec(calls.join()) ?? [];
      expect(calls).toContainEqual(expect.stringContaining(`.test ${command} --tag=shop_web:latest --tag=${tag} `));
      expect(calls.at(-1)).toContain(`image rm --no-prune ${tag}`);
    },
  );

  test("fails when Docker builds for the wrong architecture", async () => {
    const { deploy, docker } = await setUp({ web: { build: ".", platform: "linux/arm64" } });
    docker.write("arm64.json", JSON.stringify({ Id: "sha256:1", Architecture: "amd64" }));
    expect((await deploy()).stderr).toContain(
      "Docker built it for the wrong architecture (amd64); install Docker Buildx",
    );
  });

  test("mentions QEMU only if a build for another architecture fails", async () => {
    const mentionsQemu = async (architecture: string) => {
      const { deploy, docker } = await setUp({ web: { build: ".", platform: `linux/${architecture}` } });
      docker.write("fails", "");
      return (await deploy()).stderr.includes("install QEMU");
    };
    const isArm = process.arch === "arm64";
    expect([await mentionsQemu("arm64"), await mentionsQemu("amd64")]).toEqual([!isArm, isArm]);
  });

  test("names SKEIN_BUILD_HOST only if a build fails because the engine does not respond", async () => {
    const { deploy, docker } = await setUp({ web: { build: "." } });
    docker.write("fails", "");
    expect((await deploy()).stderr).not.toContain("SKEIN_BUILD_HOST");
    docker.write("stopped-", "");
    expect((await deploy()).stderr).toMatch(/at ssh:\/\/builder.test does not respond.*SKEIN_BUILD_HOST/);
  });

  test("shows the output of a failed build, and deploys nothing", async () => {
    const { deploy, docker, getTask } = await setUp({ db: { image: "db" }, web: { build: "." } });
    docker.write("fails", "");
    expect(await deploy()).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/^step 2 failed\nfailed to build shop_web:latest .* exited with code 17/),
    });
    expect(getTask("db")).toBeUndefined();
  });

  test("`--dry-run` uploads nothing, and predicts a restart only if the image has changed", async () => {
    const { deploy, docker, store } = await setUp({ web: { build: "." } });
    await deploy();
    expect((await deploy("--dry-run")).stdout).toMatch(/^keep +image shop_web:latest\nkeep +service shop_web$/m);
    docker.setImage(["base", "v2"]);
    expect((await deploy("--dry-run")).stdout).toMatch(
      /^create +image .* 1 of 2 layers\nrestart +service shop_web: .* → shop_web:latest \(new build\)/m,
    );
    expect(await deploy("--dry-run", "--strict")).toMatchObject({ exitCode: 0 });
    expect(store.uploads).not.toContain("v2");
  });

  test.each(["--no-build", "no Dockerfile"])("skips the build when run with %s", async (obstacle) => {
    // A build would reject the `sbom` setting, so a successful deploy shows that no build was attempted.
    const { deploy, directory, docker, getImage } = await setUp({
      web: { build: { sbom: true }, image: "app:1" },
    });
    if (obstacle === "no Dockerfile") rmSync(join(directory, "Dockerfile"));
    const flags = obstacle === "--no-build" ? [obstacle] : [];
    const stderr =
      flags.length > 0 ? "" : expect.stringMatching(/^note: compose.yml:1:\d+ app:1 is pulled instead of built/);
    expect(await deploy(...flags)).toMatchObject({ exitCode: 0, stderr });
    expect({ image: getImage("web"), calls: docker.takeCalls() }).toEqual({ image: "app:1", calls: [] });

    writeFileSync(join(directory, "compose.yml"), "services: { api: { build: . } }");
    expect(await deploy(...flags)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("services.api.build: "),
    });
  });

  test("reports each unsupported build setting before building anything", async () => {
    const secrets = [{ source: "token", uid: "1" }, "stored", "absent"];
    const build = {
      sbom: true,
      provenance: "mode=max",
      isolation: "hyperv",
      additional_contexts: { a: "service:db" },
      secrets,
    };
    const { deploy, docker } = await setUp(
      { web: { build, image: "app" }, api: { build: { target: "api" }, image: "app" } },
      { secrets: { token: { environment: "TOKEN" }, stored: { external: true } } },
    );
    const keys = [...(await deploy()).stderr.matchAll(/^compose\.yml:\d+:\d+ services\.(\S+): /gm)].map(
      ([, key]) => key,
    );
    const rejected = [
      "isolation",
      "provenance",
      "sbom",
      "additional_contexts.a",
      "secrets[0].uid",
      "secrets[1]",
      "secrets[2]",
    ];
    expect(keys).toEqual(["api.build", ...rejected.map((key) => `web.build.${key}`)]);
    expect(docker.takeCalls()).toEqual([]);
  });

  test("keeps a build secret out of the command line and out of the cluster", async () => {
    const secret = { environment: "TOKEN" };
    const { deploy, run, takeBuilds } = await setUp(
      { web: { build: { secrets: ["npm", "both"] }, secrets: ["both"] } },
      { secrets: { npm: secret, both: secret } },
    );
    await deploy();
    expect(takeBuilds()).toEqual([expect.not.stringContaining("hunter2")]);
    expect((await run(["secret", "ls", "--format={{.Name}}"])).stdout).toBe("shop_both\n");
  });
});

describe("the docker build command", () => {
  function convert(...texts: readonly string[]) {
    const { compose } = loadCompose({
      files: texts.map((text, index) => ({ name: `${index}.yml`, text })),
      directory: "/shop",
      variables: { HOME: "/home/ann", FROM_SHELL: "yes" },
      readText: () => undefined,
    });
    const target = {
      tags: ["app:1"],
      platform: undefined,
      secrets: compose.secrets,
      environment: {},
      hasBuilderAlias: false,
    };
    return toBuildCommand(compose.services?.["web"]?.build ?? {}, target);
  }

  test("passes a flag for each key of the build section", () => {
    const { args, environment } = convert(`
      secrets: { file: { file: "a,b.txt" }, variable: { environment: FROM_SHELL } }
      services:
        web:
          build:
            { context: app, dockerfile: ci/Dockerfile, target: prod, args: [A=1, FROM_SHELL, UNSET], labels: { a: b },
              cache_from: [old], cache_to: [type=inline], network: host, extra_hosts: { db: 10.0.0.1 }, shm_size: 1k,
              ulimits: { nofile: 5 }, no_cache: true, no_cache_filter: test, pull: true, privileged: true,
              entitlements: [network.host], ssh: [default, git=~/key], secrets: [file, { source: variable, target: npm }],
              additional_contexts: { lib: ../lib, base: "docker-image://alpine" } }`);
    expect(args.join(" ").split(/ (?=--)/)).toEqual([
      ...["build", "--tag=app:1", "--file=/shop/app/ci/Dockerfile", "--target=prod", "--build-arg=A=1"],
      ...["--build-arg=FROM_SHELL=yes", "--label=a=b", "--cache-from=old", "--network=host", "--add-host=db:10.0.0.1"],
      ...["--shm-size=1024", "--ulimit=nofile=5:5", "--no-cache", "--pull", "--build-context=lib=/lib"],
      ...["--build-context=base=docker-image://alpine", "--cache-to=type=inline", "--no-cache-filter=test"],
      ...["--allow=network.host", "--allow=security.insecure", "--ssh=default", "--ssh=git=/home/ann/key"],
      ...['--secret=id=file,"src=/shop/a,b.txt"', "--secret=id=npm,env=SKEIN_BUILD_SECRET_1", "-- /shop/app"],
    ]);
    expect(environment).toEqual({
      BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
      DOCKER_BUILDKIT: "1",
      SKEIN_BUILD_SECRET_1: "yes",
    });
  });

  test("does not build an image for a file that is pasted into the dashboard", () => {
    const files = [{ name: "compose.yml", text: "services: { web: { build: ., image: app } }" }];
    const { compose, warnings } = loadCompose({
      files,
      directory: "/",
      variables: {},
      readText: () => undefined,
      isPasted: true,
    });
    expect(compose.services).toEqual({ web: { image: "app" } });
    expect(warnings).toEqual([expect.stringContaining("build: ignored: the dashboard cannot build images")]);
  });

  test("keeps the build context when an override file sets a different build key", () => {
    const { args } = convert("services: { web: { build: app } }", "services: { web: { build: { target: prod } } }");
    expect(args).toEqual(["build", "--tag=app:1", "--target=prod", "--", "/shop/app"]);
  });

  test("passes a Git build context unchanged, and sends an inline Dockerfile on stdin", () => {
    expect(
      convert("services: { web: { build: { context: 'git@git.test:a.git#main', dockerfile_inline: FROM a } } }"),
    ).toMatchObject({
      args: ["build", "--tag=app:1", "--file=-", "--", "git@git.test:a.git#main"],
      input: "FROM a",
    });
  });
});
