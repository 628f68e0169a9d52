import { type ReactNode, useEffect, useRef, useState } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import { usePermission } from "../../data/permission.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { CommandLine } from "../common.tsx";
import { quoteShellArgument } from "../format.ts";
import { Card } from "../ui/layout.tsx";
import "../problem/log-tail.css";

const maxLines = 200;

/** Shows the end of the node's skeind log to admins. The log is loaded on request. */
export function NodeLog({ node }: { readonly node: LiveNode }): ReactNode {
  const [version, setVersion] = useState(0);
  if (!usePermission("admin")) return undefined;
  const load = (
    <button type="button" onClick={() => setVersion(version + 1)}>
      {version === 0 ? "Show log" : "Refresh"}
    </button>
  );
  return (
    <Card title="Daemon log" description={`The last ${maxLines} lines that skeind wrote on this node`} actions={load}>
      {version > 0 && <NodeLogLines node={node} version={version} />}
    </Card>
  );
}

function NodeLogLines({ node, version }: { readonly node: LiveNode; readonly version: number }): ReactNode {
  const { data, error } = useFetch(`/skein/v1/nodes/${node.id}/logs?tail=${maxLines}`, version);
  const ref = useRef<HTMLPreElement>(null);
  useEffect(() => {
    if (data !== undefined) ref.current?.scrollTo(0, ref.current.scrollHeight);
  }, [data]);
  return (
    <div className="log-tail node-log">
      {error !== "" && (
        <p className="error" role="alert">
          {error}
        </p>
      )}
      {data !== undefined && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: The log must be scrollable with the keyboard.
        <pre ref={ref} role="log" aria-label="Daemon log lines" tabIndex={0}>
          {data.Lines.map(formatLine).join("\n")}
        </pre>
      )}
      <CommandLine text={`skein node logs --follow ${quoteShellArgument(node.name)}`} />
    </div>
  );
}

/** A line that skeind has truncated is not valid JSON, and is shown unchanged. */
function formatLine(line: string): string {
  try {
    const { time, level, message, ...fields } = JSON.parse(line) as Record<"time" | "level" | "message", string>;
    const details = Object.entries(fields).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
    return [time, level.toUpperCase().padEnd(5), message, ...details].join(" ");
  } catch {
    return line;
  }
}
