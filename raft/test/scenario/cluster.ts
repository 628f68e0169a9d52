import { Arguments } from "./arguments.ts";
import { driveCommands } from "./commands/drive.ts";
import { leadCommands } from "./commands/leadership.ts";
import { proposeCommands } from "./commands/propose.ts";
import { setUpCommands } from "./commands/set-up.ts";
import { showCommands } from "./commands/show.ts";
import { timeCommands } from "./commands/time.ts";
import { Member, type MemberOptions } from "./member.ts";
import { Network } from "./network.ts";
import { Output } from "./output.ts";
import type { Command } from "./parse.ts";
import { CommandError, ScenarioError } from "./scenario-error.ts";
import type { Storage } from "./storage.ts";

/** Executes one command and writes its output to `cluster.output`. */
export type Handler = (cluster: ScenarioCluster, args: Arguments, input: string) => void;

const handlers: ReadonlyMap<string, Handler> = new Map(
  Object.entries({
    ...setUpCommands,
    ...driveCommands,
    ...proposeCommands,
    ...leadCommands,
    ...timeCommands,
    ...showCommands,
  }),
);

export const unknownCommand = "unknown command";

/** The members of a scenario and their in-flight messages. State changes only through scenario commands. */
export class ScenarioCluster {
  readonly network = new Network();
  readonly output = new Output();
  readonly #members: Member[] = [];

  /** Runs one command and returns what it prints. */
  run(command: Command): readonly string[] {
    const handler = handlers.get(command.name);
    if (handler === undefined) return [unknownCommand];
    try {
      handler(this, new Arguments(command), command.input);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      this.output.fail(error.message);
    }
    return this.output.take();
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  addMember(options: MemberOptions, storage: Storage): void {
    this.#members.push(new Member(options, storage, this.network));
  }

  member(id: number): Member {
    const member = this.#members[id - 1];
    if (member === undefined) throw new ScenarioError(`member ${id} does not exist yet`);
    return member;
  }
}
