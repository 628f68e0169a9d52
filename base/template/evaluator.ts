import type { Part, Pipe, Term } from "./parse.ts";
import { TemplateError } from "./problem.ts";

/**
 * Defines the values, functions and limits for one kind of template. Templates in service specs behave as in SwarmKit,
 * where a missing field is an error. `--format` templates behave as in the docker CLI, and operate on arbitrary JSON.
 */
export interface Dialect<Value> {
  isTrue(value: Value): boolean;
  getField(value: Value, name: string): Value;
  /** Returns the keys and values that `range` iterates over. Throws if the value is not iterable. */
  getEntries(value: Value): readonly (readonly [Value, Value])[];
  callFunction(name: string, args: readonly Argument<Value>[]): Value;
  /**
   * Evaluates a command that starts with a field or variable. The command may have arguments, as in `{{.Label "key"}}`.
   */
  callMethod(value: Value, args: readonly Value[]): Value;
  /** Converts the result of a pipeline to output. */
  format(value: Value, pipe: Pipe): string;
  /** Counts evaluation steps. Throws when the template exceeds its limit. */
  countSteps(steps: number): void;
  /** Counts characters of output. Throws when the template exceeds its limit. */
  countOutput(length: number): void;
}

interface Argument<Value> {
  readonly value: Value;
  /** True if the value is a literal in the template, and false if it was read from the data. */
  readonly isLiteral: boolean;
}

type Literal = string | number | boolean;
type BlockPart = Extract<Part, { kind: "if" | "with" | "range" }>;

interface Scope<Value> {
  readonly dot: Value;
  /**
   * Each block gets a shallow copy of this map. A variable that is declared in a block goes out of scope when the block
   * ends. An assignment to an outer variable remains visible after the block.
   */
  readonly variables: Map<string, { value: Value }>;
}

/** Evaluates a parsed Go template with `root` as the value of `.` and `$`. Throws TemplateError. */
export function evaluateParts<Value>(
  parts: readonly Part[],
  root: Value | Literal,
  dialect: Dialect<Value | Literal>,
): string {
  return new Evaluator(dialect).render(parts, { dot: root, variables: new Map([["$", { value: root }]]) });
}

class Evaluator<Data> {
  readonly #dialect: Dialect<Data | Literal>;

  constructor(dialect: Dialect<Data | Literal>) {
    this.#dialect = dialect;
  }

  render(parts: readonly Part[], scope: Scope<Data | Literal>): string {
    return parts.map((part) => this.#renderPart(part, scope)).join("");
  }

  #renderPart(part: Part, scope: Scope<Data | Literal>): string {
    this.#dialect.countSteps(1);
    switch (part.kind) {
      case "text":
        return this.#emit(part.text);
      case "output": {
        const value = this.#evaluatePipe(part.pipe, scope);
        return part.pipe.variables.length > 0 ? "" : this.#emit(this.#dialect.format(value, part.pipe));
      }
      case "if":
      case "with": {
        const innerScope = this.#enterBlock(scope);
        const value = this.#evaluatePipe(part.pipe, innerScope);
        if (!this.#dialect.isTrue(value)) return this.render(part.otherwise, innerScope);
        return this.render(part.body, part.kind === "with" ? { ...innerScope, dot: value } : innerScope);
      }
      case "range":
        return this.#renderRange(part, scope);
    }
  }

  #renderRange({ pipe, body, otherwise }: BlockPart, scope: Scope<Data | Literal>): string {
    const entries = this.#dialect.getEntries(this.#evaluatePipe({ ...pipe, variables: [] }, scope));
    if (entries.length === 0) return this.render(otherwise, this.#enterBlock(scope));
    this.#dialect.countSteps(entries.length);
    const iterations = entries.map(([key, value]) => {
      const innerScope = this.#enterBlock({ ...scope, dot: value });
      assignVariables(pipe, pipe.variables.length === 2 ? [key, value] : [value], innerScope);
      return this.render(body, innerScope);
    });
    return iterations.join("");
  }

  #emit(text: string): string {
    this.#dialect.countOutput(text.length);
    return text;
  }

  #enterBlock(scope: Scope<Data | Literal>): Scope<Data | Literal> {
    this.#dialect.countSteps(scope.variables.size);
    return { ...scope, variables: new Map(scope.variables) };
  }

  /** The result of each command becomes the last argument of the next command. */
  #evaluatePipe(pipe: Pipe, scope: Scope<Data | Literal>): Data | Literal {
    let pipedArgument: Argument<Data | Literal> | undefined;
    for (const [head, ...terms] of pipe.commands) {
      if (head === undefined) break;
      const args = terms.map((term) => ({
        value: this.#evaluateTerm(term, scope),
        isLiteral: term.kind === "literal",
      }));
      if (pipedArgument !== undefined) args.push(pipedArgument);
      const value =
        head.kind === "call"
          ? this.#dialect.callFunction(head.name, args)
          : this.#dialect.callMethod(
              this.#evaluateTerm(head, scope),
              args.map((arg) => arg.value),
            );
      pipedArgument = { value, isLiteral: false };
    }
    if (pipedArgument === undefined) throw new TemplateError("missing value for command");
    const { value } = pipedArgument;
    assignVariables(
      pipe,
      pipe.variables.map(() => value),
      scope,
    );
    return value;
  }

  #evaluateTerm(term: Term, scope: Scope<Data | Literal>): Data | Literal {
    this.#dialect.countSteps(1);
    switch (term.kind) {
      case "literal":
        return term.value;
      case "path":
        return this.#getPath(
          term.variable === undefined ? scope.dot : getVariable(term.variable, scope).value,
          term.names,
        );
      case "call":
        return this.#dialect.callFunction(term.name, []);
      case "pipe":
        return this.#getPath(this.#evaluatePipe(term.pipe, scope), term.names);
    }
  }

  #getPath(start: Data | Literal, names: readonly string[]): Data | Literal {
    return names.reduce<Data | Literal>((value, name) => this.#dialect.getField(value, name), start);
  }
}

function assignVariables<Value>({ variables, declares }: Pipe, values: readonly Value[], scope: Scope<Value>): void {
  for (const [index, value] of values.entries()) {
    const name = variables[index];
    if (name === undefined) return;
    if (declares) scope.variables.set(name, { value });
    else getVariable(name, scope).value = value;
  }
}

function getVariable<Value>(name: string, { variables }: Scope<Value>): { value: Value } {
  const variable = variables.get(name);
  if (variable === undefined) throw new TemplateError(`undefined variable "${name}"`);
  return variable;
}
