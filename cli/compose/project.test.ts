import { describe, expect, test } from "vitest";
import { getErrorMessage } from "../../base/error.ts";
import { type Loaded, loadCompose } from "./load.ts";

type Files = Readonly<Record<string, string>>;

/** Loads main.yml and the files in `more`. All files are in /stack. */
function load(files: Files, ...more: readonly string[]): Loaded {
  return loadCompose({
    files: ["main.yml", ...more].map((name) => ({ name, text: files[name] ?? "" })),
    directory: "/stack",
    variables: { SHELL: "shell" },
    readText: (path) => files[path.replace("/stack/", "")],
  });
}

const servicesOf = (files: Files, ...more: readonly string[]) => load(files, ...more).compose.services;

function problem(files: Files): string {
  try {
    load(files);
    return "";
  } catch (error) {
    return getErrorMessage(error);
  }
}

describe("extends", () => {
  test("a service of the same file: mappings are joined, lists too, single words replaced", () => {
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
      profiles: ["template"], // Inherited: else `web` would not be here.
    }).compose.services as NonNullable<Loaded["compose"]["services"]>;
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

  test("a service of another file, whose paths are its own, and whose other services are nobody's business", () => {
    const files = {
      "main.yml": `services: { web: { extends: { file: common/base.yml, service: web }, env_file: own.env } }`,
      "common/base.yml": `services:
        web: { extends: root, image: "nginx:$SHELL", volumes: [./html:/html], environment: { A: base } }
        root: { env_file: root.env }
        broken: { portz: [] }`,
      "common/root.env": "A=root\nB=root\nC=root",
      "own.env": "A=own\nB=own",
    };
    expect(servicesOf(files)).toEqual({
      web: {
        image: "nginx:shell",
        volumes: [{ type: "bind", source: "/stack/common/html", target: "/html" }],
        environment: { A: "base", B: "own", C: "root" },
      },
    });
  });

  test.each([
    [
      "{ a: { extends: b }, b: { extends: a } }",
      "main.yml:1:18 services.a.extends: services extend each other in a circle: b of main.yml, a of main.yml, b of",
    ],
    ["{ a: { extends: { file: no.yml, service: x } } }", "main.yml:1:18 services.a.extends: no.yml: there is no such"],
    ["{ a: { extends: { file: more.yml, service: x } } }", 'services.a.extends: there is no service "x" in more.yml'],
    ["{ a: { extends: { file: more.yml, service: bad } } }", "more.yml:1:20 services.bad.portz: unknown key"],
    [
      "{ a: { extends: { file: more.yml, service: back } } }",
      "in a circle: a of main.yml, back of more.yml, a of main.yml",
    ],
    ["{ a: { extends: { file: more.yml } } }", "main.yml:1:18 services.a.extends: needs a service"],
  ])("%s is an error", (services, message) => {
    const more = "services: { bad: { portz: [] }, back: { extends: { file: main.yml, service: a } } }";
    expect(problem({ "main.yml": `services: ${services}`, "more.yml": more })).toContain(message);
  });
});

describe("include", () => {
  const db = `services: { db: { image: "postgres:$TAG", volumes: [./data:/data], hostname: $SHELL } }\nnetworks: { back: }`;

  test("takes over what another file has, with its own folder and its own .env below the caller's variables", () => {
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

  test("long form: files merged into one, another folder, other files of variables", () => {
    const files = {
      "main.yml": `include: [{ path: [db/compose.yml, over.yml], project_directory: elsewhere, env_file: [a.env, b.env] }]`,
      "db/compose.yml": db,
      "over.yml": "services: { db: { init: true } }",
      "a.env": "TAG=a",
      "b.env": "TAG=b",
    };
    const volumes = [{ type: "bind", source: "/stack/elsewhere/data", target: "/data" }];
    expect(servicesOf(files)).toEqual({ db: { image: "postgres:b", hostname: "shell", init: true, volumes } });
  });

  test("a later -c file changes what an earlier one includes", () => {
    const files = {
      "main.yml": "include: [db.yml]",
      "db.yml": "services: { db: { image: postgres } }",
      "over.yml": "services: { db: { hostname: x } }",
    };
    expect(servicesOf(files, "over.yml")).toEqual({ db: { image: "postgres", hostname: "x" } });
  });

  test("of two different things of one name the file's own counts, with a warning; equal ones are one", () => {
    const files = {
      "main.yml": "include: [a.yml, b.yml]\nservices: { web: { image: mine } }",
      "a.yml": "include: [b.yml]\nservices: { web: { image: theirs } }",
      "b.yml": "services: { same: { image: x } }",
    };
    const { compose, warnings } = load(files);
    expect(compose.services).toEqual({ web: { image: "mine" }, same: { image: "x" } });
    expect(warnings).toEqual([
      "main.yml:1:11 include[0]: services.web of this include is ignored: there is another one of this name",
    ]);
  });

  test.each([
    ["[no.yml]", "main.yml:1:11 include[0]: no.yml: there is no such file"],
    ["[{ env_file: x }]", "main.yml:1:11 include[0]: needs a path"],
    ["[{ path: sub/a.yml, env_file: x }]", "main.yml:1:30 include[0].env_file: x: there is no such file"],
    ["[sub/a.yml]", "sub/a.yml:1:11 include[0]: files include each other in a circle: main.yml, sub/a.yml, main.yml"],
    ["[sub/bad.yml]", "sub/bad.yml:1:1 serwices: unknown key (did you mean services?)"],
  ])("%s is an error", (include, message) => {
    const others = { "sub/a.yml": "include: [../main.yml]", "sub/bad.yml": "serwices: {}" };
    expect(problem({ "main.yml": `include: ${include}`, ...others })).toBe(message);
  });
});
