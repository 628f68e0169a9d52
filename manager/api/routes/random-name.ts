import type { Random } from "../../../base/clock.ts";

const adjectives =
  "bold brave bright calm clever daring eager gentle happy keen kind lively lucid merry noble proud quick steady wise";
const surnames =
  "ampere bell bohr curie darwin euler faraday galileo hopper kepler lamport liskov newton noether pascal turing";

/** Generates an adjective_surname name for an unnamed service. */
export function generateServiceName(random: Random): string {
  const pick = (words: string): string => {
    const choices = words.split(" ");
    return choices[Math.floor(random.fraction() * choices.length)] ?? "";
  };
  const suffix = Math.floor(random.fraction() * 1_000);
  return `${pick(adjectives)}_${pick(surnames)}${suffix}`;
}
