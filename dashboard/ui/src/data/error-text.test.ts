import { expect, test } from "vitest";
import { formatDateTime } from "../components/format.ts";
import { toSentence } from "./error-text.ts";

test.each([
  ["Error response from daemon: rpc error: code = NotFound desc = service web not found", "Service web not found."],
  [
    "failed to read the backup target: denied; to save the settings anyway, use --skip-check",
    "Failed to read the backup target: denied; to save the settings anyway, use “Skip the connection check”.",
  ],
  [
    'volume shop_data already exists: if its data is not needed, run "skein volume rm shop_data --node w1"',
    "Volume shop_data already exists: if its data is not needed, use “Remove this copy” (shop_data on w1).",
  ],
  ['start empty by running "skein volume forget a b --node NODE"', "Start empty by using “Abandon this copy” (a, b)."],
  ["It has no ready task. Run: skein service explain web", "It has no ready task. See the service's page (web)."],
  ["recover the data first, or add --force", "Recover the data first, or select “Force the removal”."],
])("names the dashboard's controls in: %s", (message, sentence) => {
  expect(toSentence(message)).toBe(sentence);
});

test.each([
  "shop_db printed: pg_dump: unrecognized option --node.",
  'Specify a file that "skein swarm backup --output x and --node y" created.',
  "First line\nsecond line",
  "",
])("keeps names, a program's output and commands without a control: %s", (message) => {
  expect(toSentence(message)).toBe(message);
});

test("shows a time in the browser's time zone", () => {
  const time = "2027-01-08T14:51:36.801Z";
  expect(toSentence(`the copy is from ${time}`)).toBe(`The copy is from ${formatDateTime(time)}.`);
});
