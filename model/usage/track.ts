import type { PackedTrack, Usage } from "./usage.ts";

/**
 * The order in which a sample's values are stored. The values are followed by the number of minutes that the sample
 * covers.
 */
const measures = ["cpu", "memory", "disk", "read", "written", "received", "sent"] as const;
const sampleBytes = (measures.length + 1) * 2;
/** Values are stored as 16-bit logarithms, which cover up to an exabyte with about 0.03% precision. */
const logScale = 1_560;
const emptyBuffer = Buffer.alloc(0);

export interface Sample {
  readonly usage: Usage;
  readonly minutes: number;
}

export function buildUsage(value: (measure: keyof Usage) => number): Usage {
  return {
    cpu: value("cpu"),
    memory: value("memory"),
    disk: value("disk"),
    read: value("read"),
    written: value("written"),
    received: value("received"),
    sent: value("sent"),
  };
}

/**
 * Samples for consecutive time steps. Many tasks are short-lived, so memory is allocated only for the steps from the
 * first sample to the last.
 */
export class UsageTrack {
  #first = 0;
  #bytes = emptyBuffer;

  get isEmpty(): boolean {
    return this.#bytes.length === 0;
  }

  /** The number of the time step that follows the last sample. */
  get end(): number {
    return this.#first + this.#bytes.length / sampleBytes;
  }

  get(step: number): Sample | undefined {
    if (step < this.#first || step >= this.end) return undefined;
    const at = (step - this.#first) * sampleBytes;
    const minutes = readMinutes(this.#bytes, at);
    if (minutes === 0) return undefined;
    const readEncodedValue = (measure: keyof Usage): number =>
      this.#bytes.readUInt16LE(at + measures.indexOf(measure) * 2);
    return {
      minutes,
      usage: buildUsage((measure) => Math.expm1(readEncodedValue(measure) / logScale) * getUnit(measure)),
    };
  }

  set(step: number, { usage, minutes }: Sample): void {
    this.#grow(step, step + 1);
    let at = (step - this.#first) * sampleBytes;
    for (const measure of measures) {
      const encodedValue = Math.round(Math.log1p(Math.max(0, usage[measure]) / getUnit(measure)) * logScale);
      at = this.#bytes.writeUInt16LE(Math.min(encodedValue, 0xffff), at);
    }
    this.#bytes.writeUInt16LE(minutes, at);
  }

  /** Drops the steps outside the range [from, to). */
  trim(from: number, to: number): void {
    const first = Math.max(from, this.#first);
    const end = Math.min(to, this.end);
    if (first === this.#first && end === this.end) return;
    this.#bytes = first >= end ? emptyBuffer : this.#bytes.subarray(this.#offset(first), this.#offset(end));
    this.#first = first;
  }

  pack(from: number): PackedTrack {
    const first = Math.max(from, this.#first);
    return { first, samples: first >= this.end ? "" : this.#bytes.toString("base64", this.#offset(first)) };
  }

  /**
   * Merges incoming samples in the step range [from, to). An existing sample is kept if it covers more minutes than the
   * incoming sample. This can happen when the sending node has lost part of its history.
   */
  merge({ first, samples }: PackedTrack, from: number, to: number): void {
    const bytes = Buffer.from(samples, "base64");
    const start = Math.max(from, first);
    const end = Math.min(to, first + Math.floor(bytes.length / sampleBytes));
    if (start >= end) return;
    this.#grow(start, end);
    for (let step = start; step < end; step += 1) {
      const at = (step - first) * sampleBytes;
      if (readMinutes(bytes, at) < readMinutes(this.#bytes, this.#offset(step))) continue;
      bytes.copy(this.#bytes, this.#offset(step), at, at + sampleBytes);
    }
  }

  #offset(step: number): number {
    return (step - this.#first) * sampleBytes;
  }

  #grow(from: number, to: number): void {
    if (this.isEmpty) this.#first = from;
    if (from >= this.#first && to <= this.end) return;
    const first = Math.min(from, this.#first);
    const bytes = Buffer.alloc((Math.max(to, this.end) - first) * sampleBytes);
    bytes.set(this.#bytes, (this.#first - first) * sampleBytes);
    this.#bytes = bytes;
    this.#first = first;
  }
}

function readMinutes(bytes: Buffer, sample: number): number {
  return bytes.readUInt16LE(sample + sampleBytes - 2);
}

function getUnit(measure: keyof Usage): number {
  return measure === "cpu" ? 1e-6 : 1;
}
