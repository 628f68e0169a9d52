import { command } from "../command.ts";

export const resume = command({
  usage: "swarm resume",
  summary: "Resume scheduled jobs after a restore",
  about:
    "A restore suspends all scheduled jobs, so that a drill cannot send mail or overwrite backups. This command confirms the restore. " +
    "Runs that were missed are handled as the label skein.schedule.misfire specifies.",
  examples: [
    ["skein swarm resume", "on the restored manager"],
    ["skein -H tcp://10.0.0.11:2376 swarm resume", "through the remote API"],
  ],
  next: "skein service ls shows the next run of each job",
  flags: {},
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }) => {
    const { Warnings } = await api.post<{ readonly Warnings: readonly string[] }>("/skein/v1/resume");
    terminal.printLine(Warnings.length === 0 ? "Scheduled jobs resumed." : `Nothing to do: ${Warnings.join("; ")}.`);
    return 0;
  },
});
