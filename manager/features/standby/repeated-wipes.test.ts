import { expect, test } from "vitest";
import { detectLostFiles, recordOrigins } from "../../../model/volume/emptied-volumes.ts";
import { dayMs, hourMs, minuteMs } from "../backups/control/test/simulation.ts";
import { createCluster } from "./test/cluster.ts";

/** Refreshes the standby copy of the volume `data`, whose files are all in one directory. */
function setUp({ isDatabase }: { readonly isDatabase: boolean }) {
  const cluster = createCluster();
  let createdAt = 1;
  const refresh = (bytes = 1_000_000): void => {
    const directory = bytes === 0 ? [] : [{ path: "base", bytes, createdAt }];
    const entries = [{ path: "", bytes, createdAt: 0 }, ...directory];
    const volumes = [{ labels: {}, diskBytes: bytes, isEmpty: bytes === 0, entries }];
    const mounts = [{ name: "data", path: "/data" }];
    const source = { mounts, isDatabasePath: () => isDatabase, names: ["data"], volumes };
    const event = detectLostFiles(cluster.active(), source, cluster.leader.now);
    if (event !== undefined) cluster.run({ kind: "noteStandby", standbyId: cluster.active().id, event });
    const filledVolumes = bytes === 0 ? ["wal"] : ["data", "wal"];
    const { now } = cluster.leader;
    cluster.refresh({ attemptedAt: now, capturedAt: now, filledVolumes, ...recordOrigins(volumes) });
  };
  const losses = {
    reinitialized: (): void => {
      createdAt += 1;
      refresh();
    },
    emptied: (): void => refresh(0),
    shrunk: (): void => refresh(1_000),
  };
  /** Fills the volume, and loses its files after `ms`. Returns the ID of the copy that has those files. */
  const loseAfter = (ms: number, loss: keyof typeof losses): string => {
    refresh();
    cluster.wait(ms);
    const { id } = cluster.active();
    losses[loss]();
    return id;
  };
  const listKept = (): readonly string[] =>
    [...cluster.state.standbys()].flatMap(({ id, emptiedVolumes, capturedAt }) =>
      emptiedVolumes && capturedAt ? id : [],
    );
  return { cluster, refresh, loseAfter, listKept };
}

test.each(["reinitialized", "emptied"] as const)(
  "keeps a second copy when a database is %s again after two days",
  (loss) => {
    const { loseAfter, listKept } = setUp({ isDatabase: true });
    const ids = [loseAfter(dayMs, loss), loseAfter(2 * dayMs, loss)];
    expect(listKept()).toEqual(ids);
  },
);

test("saves the second copy for later when a database is reinitialized again within minutes", () => {
  const { loseAfter, listKept } = setUp({ isDatabase: true });
  const [first, , third] = [dayMs, 5 * minuteMs, 2 * dayMs].map((ms) => loseAfter(ms, "reinitialized"));
  expect(listKept()).toEqual([first, third]);
});

test.each([
  { loss: "reinitialized", isDatabase: false, maxCopies: 2 },
  { loss: "emptied", isDatabase: true, maxCopies: 2 },
  { loss: "emptied", isDatabase: false, maxCopies: 1 },
  { loss: "shrunk", isDatabase: false, maxCopies: 1 },
] as const)(
  "keeps at most $maxCopies copies of a volume that is $loss all the time (database: $isDatabase)",
  ({ loss, isDatabase, maxCopies }) => {
    for (const intervalMs of [5 * hourMs, dayMs, 5 * dayMs]) {
      const { loseAfter, listKept } = setUp({ isDatabase });
      const counts = Array.from({ length: Math.ceil((22 * dayMs) / intervalMs) }, () => {
        loseAfter(intervalMs, loss);
        return listKept().length;
      });
      expect(Math.max(...counts)).toBe(maxCopies);
    }
  },
);

test.each(["reinitialized", "emptied", "shrunk"] as const)(
  "keeps another copy when a volume is %s again after the restore of a backup",
  (loss) => {
    const { cluster, refresh, loseAfter, listKept } = setUp({ isDatabase: false });
    cluster.backUp();
    cluster.settle();
    loseAfter(dayMs, loss);
    cluster.restore("restoreService", "w1");
    cluster.settle();
    refresh();
    const id = loseAfter(2 * dayMs, loss);
    expect(listKept()).toContain(id);
  },
);
