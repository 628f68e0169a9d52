import { expect, test } from "vitest";
import { describePinnedServices } from "./pinned-services.ts";

test("lists the replicas with local host paths and adopted volumes, and no service that can still fail over", async () => {
  const copy = (Name: string, Content: string, service: string) => ({
    Name,
    Content,
    Hostname: "w1",
    Services: [service],
    Tasks: [{ Name: `${service}.1.abc` }],
  });
  const copies = [
    { ...copy("/srv/db", "data", "db"), Services: ["db", "web"] },
    copy("a".repeat(64), "data", "blog"),
    copy("b".repeat(64), "mounted", "web"),
    copy("/mnt/nas", "remote", "web"),
    copy("files", "data", "web"),
    copy("/srv/cache", "data", "free"),
  ];
  const services = ["db", "blog", "web", "free"].map((Name) => ({
    Spec: { Name, Mode: { Replicated: {} }, Labels: Name === "free" ? { "skein.volume-affinity": "off" } : {} },
  }));
  const lines = await describePinnedServices({ get: async (path) => (path === "/services" ? services : copies) });
  expect(lines.slice(1, -1)).toEqual(["  blog on w1 (anonymous volume aaaaaaaaaaaa)", "  db on w1 (/srv/db)"]);
});
