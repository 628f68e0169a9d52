/**
 * The setup and checks for a documentation example. A recipe applies to every shell block that contains a matching
 * command, and several recipes can apply to one block. An example needs no recipe if it works on a healthy cluster with
 * the nodes m1, w1 and w2.
 *
 * Commands run on m1. They can use `retry COMMAND` to retry, and `on NODE COMMAND` to run on another node. In-process
 * clusters have an additional node, `spare`, which has not joined the swarm. They also provide the shell variables and
 * functions that in-process.ts defines.
 */
export interface Recipe {
  readonly matches: RegExp;
  /** The example needs real Docker Engines, so `npm run test:long` runs it in a lab. */
  readonly needsLab?: true;
  /** The example creates the swarm itself. */
  readonly withoutSwarm?: true;
  readonly before?: readonly string[];
  /** Replaces the example's placeholders in each command. */
  readonly replace?: readonly (readonly [RegExp, string])[];
  /** Commands that check the result. For in-process examples, the file `output` contains the example's standard output. */
  readonly after?: readonly string[];
}

/** The short monitor period saves five seconds in every example that waits for an update. */
export const createService =
  "docker service create --detach --no-resolve-image --stop-grace-period 0s --update-monitor 200ms --rollback-monitor 200ms";
export const idleContainer = "busybox:latest sleep 1d";
export const waitUntilRunning = (service: string): string =>
  `retry sh -c 'docker service ps ${service} --format "{{.CurrentState}}" | grep -q ^Running'`;
const backupCommands = [
  "age-keygen -o backup.key",
  'skein swarm backup --recipient "$(age-keygen -y backup.key)" swarm.age',
] as const;

/** Writes a Dockerfile, and keeps the other examples' files out of the build context. */
export const writeDockerfile =
  "printf 'FROM busybox\\nSTOPSIGNAL KILL\\nCMD [\"httpd\", \"-f\"]\\n' >Dockerfile && echo '*' >.dockerignore";

const addRoute = (tls: string): string =>
  `docker service update --detach --no-resolve-image --label-add skein.http.host=shop.example.com --label-add skein.http.port=80 --label-add skein.http.tls=${tls}`;

const deployShop = "skein stack deploy --detach --resolve-image never -c compose.yml shop";
const deployOlderShop =
  "echo 'services: { old: { image: nginx:1.27 } }' | skein stack deploy --resolve-image never -c - shop";
/** Replaces the guides' application in a lab, which has no registry. */
const webServer = `busybox:latest sh -c 'mkdir /www; echo version 1 >/www/index.html; exec httpd -f -p 3000 -h /www'`;

/** Compose examples refer to these files. Each value is a command that creates the file. */
export const composeFiles: Readonly<Record<string, string>> = {
  "users.txt": 'echo "ann:$(openssl passwd -6 secret)" >users.txt',
  "token.txt": "echo token >token.txt",
  "sorry.html": "echo '<h1>Sorry</h1>' >sorry.html",
  "site.pem":
    "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -addext subjectAltName=DNS:shop.example.com -keyout - >site.pem",
  "./nginx.conf": "echo 'events {}' >nginx.conf",
  "./html": "mkdir -p html; echo hello >html/index.html",
};

export const recipes: readonly Recipe[] = [
  {
    matches: /^(skein|docker) (service (?!create)|exec |logs ).* (web|NAME)\b/,
    before: [`${createService} --name web ${idleContainer}`, waitUntilRunning("web")],
    replace: [[/ NAME\b/, " web"]],
  },
  {
    matches: /service rollback --to/,
    before: [1, 2, 3].map((number) => `skein service update --detach --no-resolve-image --env-add N=${number} web`),
  },

  { matches: / logs .*(--follow|-f) /, replace: [[/^.* logs .*(--follow|-f) .*/, "follow $&"]] },
  {
    matches: /^skein service update --force migrate/,
    before: [`docker service create --detach --no-resolve-image --name migrate --mode replicated-job ${idleContainer}`],
  },
  // Add --detach, because in-memory containers never exit, so a job would never complete.
  { matches: /^skein service (create|update) .*\bmigrate\b/, replace: [[/service (create|update)/, "$& --detach"]] },
  {
    matches: /skein\.affinity=service==db|^skein service explain db$/,
    before: [`${createService} --name db ${idleContainer}`],
  },
  { matches: /^skein stack (deploy --(atomic|prune)|history shop)/, before: [deployOlderShop] },
  { matches: /^skein stack (ps|stop|export|rm) shop\b/, before: [deployShop] },
  { matches: /^skein stack history shop/, before: [deployShop.replace(" --detach", "")] },
  // These engines have no registry, and an unresolved image is a warning.
  { matches: /^skein stack deploy .*--strict/, replace: [[/--strict/, "$& --resolve-image never"]] },
  {
    matches: /-c compose\.production\.yml/,
    before: ["echo 'services: { web: { deploy: { replicas: 2 } } }' >compose.production.yml"],
  },
  { matches: /secret rotate api_token/, before: ["echo old | skein secret create api_token -"] },
  { matches: /^skein node promote w1 w2/, after: ["retry sh -c 'test $(skein node ls | grep -c Reachable) = 2'"] },
  { matches: /\bstack deploy (?!.*--dry-run)/, after: ['test -n "$(skein service ls -q)"'] },
  { matches: /^skein alert add (--heartbeat )?https:/, replace: [[/https:\/\/[^/]+/, "$WEBHOOK"]] },

  // Canary updates.
  {
    matches: /^skein service promote shop_web/,
    before: [
      `${createService} --name shop_web ${idleContainer}`,
      waitUntilRunning("shop_web"),
      "skein service update --no-resolve-image --label-add skein.canary=1 --env-add N=2 shop_web",
    ],
  },

  // Images.
  {
    matches: /^(docker build|skein image push) /,
    needsLab: true,
    before: [writeDockerfile],
    after: ["skein image ls | grep app:v2", waitUntilRunning("app")],
  },
  {
    matches: /^skein image rm /,
    needsLab: true,
    before: [writeDockerfile, "docker build --tag app:v1 --label version=1 .", "skein image push app:v1"],
    after: ['test -z "$(skein image ls | grep app:v1)"'],
  },

  // Recipes for HTTP routes. An example that changes the ACME directory or the DNS provider must not have a route with
  // `tls: auto`.
  { matches: /--label skein\.http\.host=/, after: ["grep ^https://shop.example.com output"] },
  {
    matches: /^skein route logs .* shop_web$/,
    before: [`${createService} --name shop_web ${idleContainer}`, `${addRoute("off")} shop_web`],
  },
  {
    matches: /^skein route inspect /,
    needsLab: true,
    before: [
      `${createService} --name web busybox:latest httpd -f`,
      `${addRoute("internal")} web`,
      "retry skein route inspect shop.example.com",
    ],
  },
  {
    matches: /^skein ingress ca /,
    before: [`${createService} --name web ${idleContainer}`, `${addRoute("internal")} web`, "retry skein ingress ca"],
    after: ["openssl x509 -noout -in ingress-ca.pem"],
  },
  {
    matches: /\$(CLOUDFLARE_TOKEN|TSIG_KEY)/,
    before: ["CLOUDFLARE_TOKEN=token", "TSIG_KEY=$(openssl rand -base64 32)"],
  },

  // Recipes for creating, joining and restoring a swarm.
  {
    matches: /swarm init (?!.*--force-new-cluster)/,
    withoutSwarm: true,
    replace: [
      [/(init --advertise-addr) \d+(\.\d+){3}/, "$1 $M1"],
      [
        /(init --advertise-addr) (2001:db8:[\da-f:]+)/,
        "$1 [::1]:$M1_PORT --listen-addr [::1]:$M1_PORT --data-path-addr $2",
      ],
    ],
  },
  {
    matches: /swarm join .*--token/,
    replace: [
      [/^(.* swarm join .*) [\d.]+:2377$/, "on spare $1 $M1"],
      [
        /^(.* swarm join .*) '\[.*\]:2377'$/,
        "on spare $1 --advertise-addr ::1 --listen-addr [::1]:2377 --data-path-addr 2001:db8::12 [::1]:$M1_PORT",
      ],
      [/(join .*--advertise-addr) \d+(\.\d+){3}/, "$1 $SPARE"],
      [/SWMTKN-1-…/, "$(docker swarm join-token -q worker)"],
    ],
    after: ["on spare docker info --format {{.Swarm.LocalNodeState}} | grep -x active"],
  },
  {
    matches: /--recipient age1…/,
    before: ["age-keygen -o recipient.key"],
    replace: [
      [/age1…/, "$(age-keygen -y recipient.key)"],
      [/\/var\/backups\//, ""],
    ],
  },
  { matches: /^age --decrypt/, before: backupCommands, after: ["grep -q '\"format\":1' output"] },
  {
    matches: /swarm restore/,
    before: [...backupCommands, "use spare", "exec <backup.key"],
    replace: [[/(restore .*--advertise-addr) \S+/, "$1 $SPARE"]],
  },
  {
    matches: /^skein swarm resume$/,
    before: [...backupCommands, "use spare", "skein swarm restore --key-file backup.key swarm.age"],
    replace: [[/resume$/, "$& --yes"]], // The original cluster is still running.
  },
  {
    matches: /^docker swarm unlock$/,
    before: ["docker swarm update --autolock=true"],
    replace: [[/^docker swarm unlock$/, "docker swarm unlock-key -q >key; restart_m1; $& <key"]],
    after: ["docker node ls"],
  },

  // Remote access.
  { matches: /^skein access grant alice .*--expires/, after: ["test -s alice/key.pem"] },
  { matches: /^skein access revoke alice/, before: ["skein access grant alice --role view"] },
  { matches: /DOCKER_CERT_PATH=\$PWD\/alice/, before: ["skein access grant alice --role view"] },

  {
    matches: /docker context (create|import)/,
    after: ["unset DOCKER_HOST", 'docker --context "$(docker context ls -q | grep -vx default)" node ls'],
  },

  // Examples that need real engines. Tasks with secrets also need a tmpfs, which in-process nodes do not have.
  {
    matches: /^skein service create .*--secret db_password .*postgres:17$/,
    needsLab: true,
    replace: [[/postgres:17$/, `--no-resolve-image --stop-grace-period 0s ${idleContainer}`]],
    after: ["docker exec db.1 grep hunter2 /run/secrets/db_password"],
  },
  {
    matches: /--secret-rm db_password/,
    needsLab: true,
    after: ["retry sh -c 'docker exec db.1 grep horse /run/secrets/db_password'"],
    before: [
      "echo old | docker secret create db_password -",
      `${createService} --name db --secret db_password ${idleContainer}`,
    ],
  },
  {
    matches: /^docker exec web\.1 /,
    needsLab: true,
    before: [`${createService} --name web ${webServer}`, waitUntilRunning("web")],
  },
  {
    matches: /^docker exec agent\.1 /,
    needsLab: true,
    replace: [[/app:v1$/, `--no-resolve-image --stop-grace-period 0s ${idleContainer}`]],
    after: ["docker exec agent.1 grep -E '^node_name = [mw][12]$' /agent.conf"],
  },
  {
    matches: /^docker run --rm --network backend /,
    needsLab: true,
    before: [
      "docker network create --driver overlay --attachable backend",
      `${createService} --name api --network backend ${webServer}`,
      waitUntilRunning("api"),
    ],
  },
  { matches: /^skein (top|doctor)/, needsLab: true },
  { matches: /^iptables /, needsLab: true, after: ["iptables -S DOCKER-USER | grep -q ctorigdstport"] },
  {
    matches: /^nsenter .* wg$/,
    needsLab: true,
    before: [
      "docker network create --driver overlay --opt encrypted secure",
      `${createService} --name secure --mode global --network secure ${idleContainer}`,
    ],
    replace: [[/^(nsenter --net=)\/var\/lib\/skein(.*)/, "retry sh -c '$1$STATE$2 | grep peer'"]],
  },
  {
    matches: /network create -d macvlan .*parent=eth0/,
    needsLab: true,
    replace: [[/ IMAGE$/, ` --no-resolve-image --stop-grace-period 0s ${idleContainer}`]],
  },
  {
    matches: /network create --config-only/,
    needsLab: true,
    before: ["ip link add eno1 up type veth peer name eno1-peer", "ip link set eno1-peer up"],
    after: [
      `${createService} --name local --network lan --constraint node.hostname==m1 ${idleContainer}`,
      waitUntilRunning("local"),
    ],
  },
  {
    matches: /^docker network connect .* backend CONTAINER/,
    needsLab: true,
    before: [
      "docker network create --driver overlay --attachable --subnet 10.0.9.0/24 backend",
      `docker run --detach --name standalone ${idleContainer}`,
    ],
    replace: [[/CONTAINER/, "standalone"]],
  },
];

/**
 * Setup commands for the excerpts of planner scenarios that appear in the docs. Each pattern matches the first command
 * of an excerpt.
 */
export const scenarioPreambles: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^update /, ["nodes w1", "create web replicas=1 constraint=node.role==worker", "work"]],
];
