import { expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../../../base/assert.ts";
import { dayMs } from "../state.ts";
import { CertificateCluster } from "./test/certificate-cluster.ts";

test.each([70, 730, -730])(
  "renews to a certificate that clients accept if the clock is off by %i days",
  async (days) => {
    const cluster = new CertificateCluster({});
    onTestFinished(() => cluster.stopLeader());
    cluster.deploy("web", "a.test", { "skein.http.tls": "internal" });
    await cluster.settle();
    const getIssued = () => assertPresent(cluster.getRow("a.test", "internal").issued, "the certificate");
    const [before, realTime] = [getIssued(), Date.now()];
    const wrongTime = realTime + days * dayMs;
    if (days > 0) cluster.put("cluster", { id: "cluster", clockJumps: [{ at: wrongTime, byMs: days * dayMs }] });
    await cluster.settleAt(wrongTime);
    const { chain, notBefore, notAfter } = getIssued();
    expect(chain).not.toBe(before.chain);
    for (const time of [realTime, wrongTime])
      expect([notBefore < time, time + 80 * dayMs < notAfter]).toEqual([true, true]);
  },
);
