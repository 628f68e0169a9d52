import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";

// The failsafe schema keeps samples such as 0x60 from being read as hexadecimal numbers.
const read = (name: string) => parse(readFileSync(`${import.meta.dirname}/${name}`, "utf8"), { schema: "failsafe" });

test("no alert resolves while an election interrupts the leader's metrics and moves them to another manager", () => {
  const file = read("rules.test.yml");
  const { input_series } = file.tests.find(({ name }) => name === "fires each alert when its condition holds");
  const relabeled = new RegExp(read("prometheus.yml").scrape_configs[0].metric_relabel_configs[0].regex);
  // The election is at minute 60. Each manager reports the series that have an instance, and counters are read as rates.
  const series = input_series.flatMap(({ series, values }) => {
    if (series.includes("instance=") || values.includes("+")) return { series, values };
    const samples = `${values.split("x")[0]}x59`;
    if (relabeled.test(series)) return { series, values: `${samples} stale ${samples}` };
    return [
      { series: series.replace("{", '{instance="m1", '), values: `${samples} stale` },
      { series: series.replace("{", '{instance="m2", '), values: `_x61 ${samples}` },
    ];
  });
  const firing = 'ALERTS{alertstate="firing"}';
  const checks = [
    { expr: `count(${firing}) > bool 20`, eval_time: "59m", exp_samples: [{ labels: "{}", value: 1 }] },
    ...Array.from({ length: 10 }, (_, index) => ({
      expr: `${firing} offset 1m unless ${firing}`,
      eval_time: `${60 + index}m`,
      exp_samples: [],
    })),
  ];
  const directory = mkdtempSync(`${tmpdir()}/skein-rules-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: checks }];
  writeFileSync(`${directory}/test.yml`, stringify({ rule_files: [`${import.meta.dirname}/rules.yml`], tests }));
  const { stdout, stderr } = spawnSync("promtool", ["test", "rules", `${directory}/test.yml`], { encoding: "utf8" });
  expect(stdout + stderr).toContain("SUCCESS");
});
