import { describe, expect, test } from "vitest";
import { getErrorMessage } from "../../../base/error.ts";
import { type LoadResult, loadCompose } from "./loader.ts";

type Files = Readonly<Record<string, string>>;

/** Loads main.yml and the files in `more`. All files are in /stack. */
function load(files: Files, ...more: readonly string[]): LoadResult {
  return loadCompose({
    files: ["main.yml", ...more].map((name) => ({ name, text: files[name] ?? "" })),
    directory: "/stack",
    variables: { SHELL: "shell" },
    readText: (path) => files[path.replace("/stack/", "")],
  });
}

const loadServices = (files: Files, ...more: readonly string[]) => load(files, ...more).compose.services;

function problem(files: Files): string {
  try {
    load(files);
    return "";
  } catch (error) {
    return getErrorMessage(error);
  }
}

describe("extends", () => {
  test("inherits settings from a service in the same file", () => {
    const text = `services:
      base:
        image: nginx
        command: [a, b]
        environment: { A: 1, B: 1 }
        cap_add: [SYS_TIME]
        profiles: [template]
        volumes: [old:/data, logs:/logs]
        deploy: { placement: { constraints: [node.role == worker] }, resources: { limits: { cpus: 1 } } }
      middle: { extends: base, mem_limit: 8m }
      web:
        extends: { service: middle }
        command: [c]
        environment: { B: 2 }
        cap_add: [SYS_TIME, NET_ADMIN]
        profiles: [web]
        volumes: [new:/data]
        deploy: { placement: { constraints: [node.role == worker, node.labels.x == 1] } }`;
    const { web } = loadCompose({
      files: [{ name: "main.yml", text }],
      directory: "/stack",
      variables: {},
      readText: () => "",
      profiles: ["template"], // `web` inherits the profile, so the profile must be active for `web` to be loaded.
    }).compose.services as NonNullable<LoadResult["compose"]["services"]>;
    expect(web).toEqual({
      image: "nginx",
      command: ["c"],
      environment: { A: "1", B: "2" },
      cap_add: ["SYS_TIME", "NET_ADMIN"],
      volumes: [
        { type: "volume", source: "new", target: "/data" },
        { type: "volume", source: "logs", target: "/logs" },
      ],
      deploy: {
        placement: { constraints: ["node.role == worker", "node.labels.x == 1"] },
        resources: { limits: { cpus: "1", memory: 8 * 1024 ** 2 } },
      },
    });
  });

  test("resolves paths relative to the extended file", () => {
    const files = {
      "main.yml": `services: { web: { extends: { file: common/base.yml, service: web }, env_file: own.env } }`,
      "common/base.yml": `services:
        web: { extends: root, image: "nginx:$SHELL", volumes: [./html:/html], environment: { A: base } }
        root: { env_file: root.env }
        broken: { portz: [] }`,
      "common/root.env": "A=root\nB=root\nC=root",
      "own.env": "A=own\nB=own",
    };
    expect(loadServices(files)).toEqual({
      web: {
        image: "nginx:shell",
        volumes: [{ type: "bind", source: "/stack/common/html", localSource: "./html", target: "/html" }],
        environment: { A: "base", B: "own", C: "root" },
      },
    });
  });

  test.each([
    [
      "{ a: { extends: b }, b: { extends: a } }",
      "main.yml:1:18 services.a.extends: circular extends between services: b in main.yml, a in main.yml, b in",
    ],
    ["{ a: { extends: { file: no.yml, service: x } } }", "main.yml:1:18 services.a.extends: no.yml: no such file"],
    ["{ a: { extends: { file: more.yml, service: x } } }", 'services.a.extends: service "x" not found in more.yml'],
    ["{ a: { extends: { file: more.yml, service: bad } } }", "more.yml:1:20 services.bad.portz: unknown key"],
    [
      "{ a: { extends: { file: more.yml, service: back } } }",
      "circular extends between services: a in main.yml, back in more.yml, a in main.yml",
    ],
    ["{ a: { extends: { file: more.yml } } }", "main.yml:1:18 services.a.extends: service is required"],
  ])("rejects %s", (services, message) => {
    const more = "services: { bad: { portz: [] }, back: { extends: { file: main.yml, service: a } } }";
    expect(problem({ "main.yml": `services: ${services}`, "more.yml": more })).toContain(message);
  });
});

describe("include", () => {
  const db = `services: { db: { image: "postgres:$TAG", volumes: [./data:/data], hostname: $SHELL } }\nnetworks: { back: }`;

  test("loads an included file with its own directory and .env file", () => {
    const files = {
      "main.yml": "include: [db/compose.yml]\nservices: { web: { image: nginx, networks: [back] } }",
      "db/compose.yml": db,
      "db/.env": "TAG=17\nSHELL=dotenv",
    };
    const { compose, warnings } = load(files);
    expect(warnings).toEqual([]);
    expect(compose).toMatchObject({
      networks: { back: {} },
      services: {
        web: { image: "nginx" },
        db: {
          image: "postgres:17",
          hostname: "shell",
          volumes: [{ type: "bind", source: "/stack/db/data", target: "/data" }],
        },
      },
    });
  });

  test("supports long syntax with merged files, project_directory and env_file", () => {
    const files = {
      "main.yml": `include: [{ path: [db/compose.yml, over.yml], project_directory: elsewhere, env_file: [a.env, b.env] }]`,
      "db/compose.yml": db,
      "over.yml": "services: { db: { init: true } }",
      "a.env": "TAG=a",
      "b.env": "TAG=b",
    };
    const volumes = [{ type: "bind", source: "/stack/elsewhere/data", localSource: "./data", target: "/data" }];
    expect(loadServices(files)).toEqual({ db: { image: "postgres:b", hostname: "shell", init: true, volumes } });
  });

  test("lets a later `-c` file override a definition from an included file", () => {
    const files = {
      "main.yml": "include: [db.yml]",
      "db.yml": "services: { db: { image: postgres } }",
      "over.yml": "services: { db: { hostname: x } }",
    };
    expect(loadServices(files, "over.yml")).toEqual({ db: { image: "postgres", hostname: "x" } });
  });

  test("merges the including file's definition over the included definition", () => {
    const files = {
      "main.yml": "include: [a.yml, b.yml]\nservices: { web: { image: mine } }",
      "a.yml": "include: [b.yml]\nservices: { web: { image: theirs, user: a } }",
      "b.yml": "services: { same: { image: x, dns_opt: [a] } }",
    };
    const { compose, warnings } = load(files);
    expect(compose.services).toEqual({ web: { image: "mine", user: "a" }, same: { image: "x", dns_opt: ["a"] } });
    expect(warnings).toEqual([]);
  });

  test.each([
    ["[no.yml]", "main.yml:1:11 include[0]: no.yml: no such file"],
    ["[{ env_file: x }]", "main.yml:1:11 include[0]: path is required"],
    ["[{ path: sub/a.yml, env_file: x }]", "main.yml:1:30 include[0].env_file: x: no such file"],
    ["[sub/a.yml]", "sub/a.yml:1:11 include[0]: include cycle: main.yml, sub/a.yml, main.yml"],
    ["[sub/bad.yml]", "sub/bad.yml:1:1 serwices: unknown key (did you mean services?)"],
  ])("rejects %s", (include, message) => {
    const rest = { "sub/a.yml": "include: [../main.yml]", "sub/bad.yml": "serwices: {}" };
    expect(problem({ "main.yml": `include: ${include}`, ...rest })).toBe(message);
  });
});
