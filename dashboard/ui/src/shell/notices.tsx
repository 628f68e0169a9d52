import { TriangleAlert, X } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { formatTimeSpan } from "../components/format.ts";
import { useClusterSelector } from "../data/live.ts";
import { setNotice, useNotice } from "../data/notice.ts";

export function Notices(): ReactNode {
  const notice = useNotice();
  return (
    <div className="notices" aria-live="polite">
      {notice !== "" && (
        <p className="notice">
          <TriangleAlert /> {notice}
          <button type="button" className="quiet icon small" aria-label="Dismiss" onClick={() => setNotice("")}>
            <X />
          </button>
        </p>
      )}
      <ConnectionNotice />
    </div>
  );
}

/** Appears when the data is stale or the cluster has no leader. */
function ConnectionNotice(): ReactNode {
  const disconnectedSince = useClusterSelector((cluster) => cluster.disconnectedSince);
  const leaderless = useClusterSelector((cluster) => cluster.leaderless?.reason);
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (disconnectedSince === undefined) return;
    const timer = setInterval(() => setNow(Date.now()), 1_000);
    return () => clearInterval(timer);
  }, [disconnectedSince]);
  const text =
    disconnectedSince === undefined
      ? leaderless
      : `Connection lost. Last updated ${formatTimeSpan(Math.max(0, now - disconnectedSince))} ago. Reconnecting…`;
  return text === undefined ? undefined : (
    <p className="notice" role="status">
      <TriangleAlert /> {text}
    </p>
  );
}
