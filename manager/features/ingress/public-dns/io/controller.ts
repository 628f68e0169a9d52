import { type Controller, planLazily } from "../../../../io/controller/controller.ts";
import { listActiveNames } from "../targets.ts";
import type { PublicDnsPort } from "./jobs.ts";

/** Keeps the listed DNS names pointed at the healthy ingress nodes. */
export function createPublicDnsController(port: PublicDnsPort): Controller {
  return {
    name: "public-dns",
    watches: ({ table }) => table === "ingress" || table === "cluster",
    plan: planLazily(
      (view) => listActiveNames(view).length > 0,
      async () => new (await import("./jobs.ts")).PublicDnsJobs(port).plan,
    ),
  };
}
