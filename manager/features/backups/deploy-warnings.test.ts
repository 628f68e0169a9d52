import { expect, test } from "vitest";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { getBackupWarnings } from "./deploy-warnings.ts";

const backedUp = "skein.backup.to=offsite";

function createSpec(options: readonly string[]): ServiceSpec {
  return serviceSpec("db", ["volume=data:/var/lib/db", ...options]);
}

test("warns when a dump could not be restored because the service has several volumes", () => {
  const options = [
    backedUp,
    "volume+=uploads:/uploads",
    "skein.backup.command=dump",
    "skein.backup.restore-command=load",
  ];
  expect(getBackupWarnings(createSpec(options))).toEqual([expect.stringContaining("skein.backup.volumes")]);
  expect(getBackupWarnings(createSpec([...options, "skein.backup.volumes=data"]))).toEqual([]);
});
