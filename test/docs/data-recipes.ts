import { createService, idleContainer, type Recipe, waitUntilRunning } from "./recipes.ts";

/* The recipes for the examples with volumes, standby copies and backups. */

const createVolumeWithData = (node: string, volume: string): string =>
  `on ${node} docker run --rm --volume ${volume}:/data busybox sh -c 'echo ${node} >/data/origin'`;
const waitForCopies = (volume: string, copies: number): string =>
  `retry sh -c 'test "$(skein volume ls | grep ^${volume} | grep -vc empty)" = ${copies}'`;

/**
 * Returns a recipe that gives the example `volume` in place of shop_data, with data on each of the nodes. All examples
 * share one lab, in which volumes outlive their services, so every example needs a volume of its own.
 */
function withVolume(matches: RegExp, volume: string, nodes: readonly string[], before: readonly string[] = []): Recipe {
  return {
    matches,
    needsLab: true,
    before: [
      ...nodes.map((node) => createVolumeWithData(node, volume)),
      waitForCopies(volume, nodes.length),
      ...before,
    ],
    replace: [[/shop_data/, volume]],
  };
}

const startService = (name: string, volume: string, flags = ""): readonly string[] => [
  `${createService} --name ${name} --mount src=${volume},dst=/data ${flags} ${idleContainer}`,
  waitUntilRunning(name),
];
const addTarget = (name: string): string =>
  `mkdir ${name} && skein backup target add --allow-local ${name} $PWD/${name}`;
const checkDataOnW2 = ["on w2 retry sh -c 'docker exec $(docker ps -q -f name=^shop_db.1) grep w1 /data/origin'"];

export const dataRecipes: readonly Recipe[] = [
  {
    matches: /^skein service (explain|logs .*|update .*volume-move=on) shop_db$/,
    before: startService("shop_db", "shop_data"),
  },

  // Volumes.
  {
    ...withVolume(/^skein service move shop_db/, "moving_data", ["w1"], startService("shop_db", "moving_data")),
    after: checkDataOnW2,
  },
  {
    ...withVolume(/^skein volume use .* --empty/, "copied_data", ["w1"], startService("shop_db", "copied_data")),
    after: checkDataOnW2,
  },
  withVolume(
    /^skein volume rm shop_data --node w1/,
    "moved_data",
    ["w1"],
    [...startService("shop_db", "moved_data"), "skein service move shop_db --to w2"],
  ),
  withVolume(
    /^skein volume rm shop_data --node w2/,
    "abandoned_data",
    ["w1", "w2"],
    ["skein volume use abandoned_data --node w1"],
  ),
  withVolume(/^skein volume use shop_data --node w2$/, "chosen_data", ["w1", "w2"]),
  withVolume(/^skein volume forget --dry-run shop_data/, "lost_data", ["w1"]),

  // Standby copies.
  {
    ...withVolume(
      /^skein service failover shop_db$/,
      "standby_data",
      ["w1"],
      [
        ...startService("shop_db", "standby_data", "--label skein.standby=30s --constraint node.role==worker"),
        "retry sh -c 'skein volume ls | grep \"^standby_data .* standby ([0-9]\"'",
      ],
    ),
    after: checkDataOnW2,
  },

  // Backups. The guide's S3 examples run in backup-drill.long.ts.
  {
    ...withVolume(
      /^skein volume revert /,
      "reverted_data",
      ["w1"],
      [
        addTarget("revert"),
        ...startService("shop_db", "reverted_data", "--label skein.backup.to=revert"),
        "skein backup run shop_db",
        "skein backup restore --yes shop_db",
      ],
    ),
    replace: [[/shop_data\.before-\w+/, "$(skein volume ls | grep -o '^reverted_data.before-[a-z0-9]*')"]],
  },
  withVolume(
    /^skein backup restore .*--from store_db/,
    "store_data",
    ["w1"],
    [
      addTarget("rename"),
      ...startService("store_db", "store_data", "--label skein.backup.to=rename"),
      "skein backup run store_db",
      "docker service rm store_db",
      ...startService("shop_db", "renamed_data", "--label skein.backup.to=rename"),
    ],
  ),
];
