import { type ReactNode, useEffect, useRef, useState, useSyncExternalStore } from "react";
import Plot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Usage, UsageChart } from "../../../../../model/usage/usage.ts";
import { formatBytes, formatPercent, pluralize } from "../format.ts";

export interface ChartKind {
  readonly title: string;
  readonly unit: keyof typeof units;
  /** One or two series, each with its label. */
  readonly lines: readonly (readonly [keyof Usage, string])[];
}

/** A horizontal reference line. */
export interface Threshold {
  readonly name: "Capacity" | "Limit" | "Reservation";
  readonly value: number;
}

const thresholdColors = { Capacity: "soft", Limit: "bad", Reservation: "second" } as const;

const powersOfTwo = Array.from({ length: 56 }, (_, power) => 2 ** power);
const decimalTickSteps = [0.001, 0.01, 0.1, 1, 10, 100, 1_000].flatMap((item) => [item, item * 2, item * 5]);
/**
 * The formatting and scale of each unit. `least` is the smallest allowed maximum of the y-axis. It keeps tiny values
 * from filling the chart.
 */
const units = {
  cores: { text: formatPercent, least: 0.01, ticks: decimalTickSteps },
  bytes: { text: formatBytes, least: 2 ** 20, ticks: powersOfTwo },
  rate: { text: (count: number) => `${formatBytes(count)}/s`, least: 1_024, ticks: powersOfTwo },
};
const height = 170;
const darkModeQuery = matchMedia("(prefers-color-scheme: dark)");

/** Subscribes to changes of the system theme and of the user's override on the root element. */
function subscribeToTheme(listener: () => void): () => void {
  darkModeQuery.addEventListener("change", listener);
  const themeObserver = new MutationObserver(listener);
  themeObserver.observe(document.documentElement, { attributes: true });
  return () => {
    darkModeQuery.removeEventListener("change", listener);
    themeObserver.disconnect();
  };
}

interface ChartProps {
  readonly kind: ChartKind;
  readonly chart: UsageChart;
  /** Pass the same array on every render, because a new array causes the chart to be redrawn. */
  readonly thresholds: readonly Threshold[] | undefined;
}

/** A time series chart. The caption shows the values under the pointer, or the latest values. */
export function Chart({ kind, chart, thresholds }: ChartProps): ReactNode {
  const box = useRef<HTMLDivElement>(null);
  const [hoveredIndex, setHoveredIndex] = useState<number>();
  const textColor = useSyncExternalStore(subscribeToTheme, () => getComputedStyle(document.documentElement).color);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const times = chart.steps.map((_, step) => getStepEnd(chart, step));
    const values = kind.lines.map(([measure]) => chart.steps.map((step) => step?.[measure] ?? null));
    const levels = (thresholds ?? []).map(({ value }) => times.map(() => value));
    const hooks = { setCursor: [({ cursor }: Plot) => setHoveredIndex(cursor.idx ?? undefined)] };
    const plot = new Plot(
      { ...buildPlotOptions(kind, thresholds ?? [], element, textColor), hooks },
      [times, ...values, ...levels],
      element,
    );
    const resizeObserver = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    resizeObserver.observe(element);
    return () => {
      resizeObserver.disconnect();
      plot.destroy();
    };
  }, [kind, chart, thresholds, textColor]);
  const { text } = units[kind.unit];
  const at = hoveredIndex ?? chart.steps.findLastIndex((step) => step !== null);
  const displayedStep = chart.steps[at];
  const peaks = kind.lines.map(
    ([measure, name]) => `${name}: peak ${text(Math.max(...chart.steps.map((step) => step?.[measure] ?? 0)))}`,
  );
  return (
    <figure className="chart" aria-label={kind.title}>
      <figcaption>
        <b>{kind.title}</b>
        <time>{formatClockTime(getStepEnd(chart, at))}</time>
        <p>
          {kind.lines.map(([measure, name]) => (
            <span key={measure}>
              {displayedStep ? text(displayedStep[measure]) : "–"} <small>{name}</small>
            </span>
          ))}
          {thresholds?.map(({ name, value }) => (
            <small key={name} className="threshold" style={{ color: `var(--${thresholdColors[name]})` }}>
              {name} {kind.unit === "cores" ? pluralize(Number(value.toFixed(2)), "core") : text(value)}
            </small>
          ))}
        </p>
      </figcaption>
      <div ref={box} role="img" aria-label={peaks.join(", ")} style={{ height }} />
    </figure>
  );
}

function buildPlotOptions(
  { unit, lines }: ChartKind,
  thresholds: readonly Threshold[],
  element: HTMLElement,
  textColor: string,
): Plot.Options {
  const { text, least, ticks } = units[unit];
  // A canvas cannot use CSS variables, so resolve them through the element's computed style.
  const resolveColor = (name: string): string => {
    element.style.color = `var(--${name})`;
    return getComputedStyle(element).color;
  };
  const axis = {
    stroke: withOpacity(textColor, 0.7),
    font: "11px Inter, system-ui, sans-serif",
    ticks: { show: false },
  };
  const strokes = [
    { stroke: resolveColor("accent"), fill: withOpacity(resolveColor("accent"), 0.1) },
    { stroke: resolveColor("second"), dash: [5, 3] },
  ];
  return {
    width: element.clientWidth,
    height,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    padding: [10, 16, 0, 0],
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(max * 1.15, least)] } },
    axes: [
      { ...axis, size: 24, space: 64, grid: { show: false }, values: (_, splits) => splits.map(formatClockTime) },
      {
        ...axis,
        size: 64,
        space: 26,
        incrs: ticks,
        grid: { stroke: resolveColor("line"), width: 1 },
        values: (_, splits) => splits.map(text),
      },
    ],
    series: [
      {},
      ...lines.map((_, line) => ({
        ...strokes[line],
        width: 1.5,
        points: { show: false, filter: findIsolatedPoints },
      })),
      ...thresholds.map(({ name }) => ({
        stroke: resolveColor(thresholdColors[name]),
        width: 1,
        dash: [4, 4],
        points: { show: false },
      })),
    ],
  };
}

function withOpacity(rgb: string, opacity: number): string {
  return rgb.replace(")", `, ${opacity})`);
}

/** Finds values that have no neighbors. A line chart would not show them, so they are drawn as points. */
function findIsolatedPoints({ data }: Plot, series: number): number[] {
  const values = [...(data[series] ?? [])];
  return [...values.keys()].filter((at) => values[at] != null && values[at - 1] == null && values[at + 1] == null);
}

function getStepEnd({ from, stepMs }: UsageChart, step: number): number {
  return from + (step + 1) * stepMs;
}

function formatClockTime(at: number): string {
  return new Date(at).toLocaleTimeString(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
}
