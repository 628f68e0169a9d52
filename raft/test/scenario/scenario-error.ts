/** An error in the scenario file itself, as opposed to an output mismatch. */
export class ScenarioError extends Error {}

/** An expected command failure, which is printed and compared like any other output. */
export class CommandError extends Error {}
