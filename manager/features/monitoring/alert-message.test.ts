import { expect, test } from "vitest";
import type { Problem } from "../../../model/api/live.ts";
import { detectAlertFormat } from "../../../model/cluster/alert.ts";
import { buildWebhookRequest, labelDrillProblems } from "./alert-message.ts";

const problem: Problem = {
  id: "tasks/x",
  level: "error",
  about: { kind: "service", id: "x", name: "web" },
  title: "web is not running",
  cause: "<!everyone> & @everyone",
  since: 0,
  command: "skein service logs web",
};

test.each([
  [
    "https://hooks.slack.com/services/a",
    "slack",
    '{"text":"web is not running\\n&lt;!everyone&gt; &amp; @everyone\\nskein service logs web"}',
  ],
  [
    "https://discord.com/api/webhooks/1/a",
    "discord",
    '{"content":"web is not running\\n<!everyone> & @everyone\\nskein service logs web","allowed_mentions":{"parse":[]}}',
  ],
  ["https://ntfy.sh/cluster", "ntfy", "web is not running\n<!everyone> & @everyone\nskein service logs web"],
])("formats an alert for a chat webhook without triggering mentions (URL %s, format %s)", (url, format, body) => {
  expect(detectAlertFormat(url)).toBe(format);
  expect(buildWebhookRequest({ url, format: detectAlertFormat(url) }, { kind: "begins", problem }).body).toBe(body);
});

test("sends the full problem as JSON to a webhook that is not a known chat service", () => {
  const url = "https://example.com/hook";
  const { body } = buildWebhookRequest({ url, format: detectAlertFormat(url) }, { kind: "begins", problem });
  expect(JSON.parse(body)).toMatchObject({
    kind: "begins",
    problem,
    text: expect.stringContaining("web is not running"),
  });
});

test("labels the alerts of a restored cluster until the restore is confirmed", () => {
  const getTitle = (cluster: object) => labelDrillProblems({ cluster: () => cluster as never }, [problem])[0]?.title;
  expect(getTitle({ restoredAt: 1 })).toBe("[Restored cluster, possibly a drill] web is not running");
  expect(getTitle({})).toBe("web is not running");
});
