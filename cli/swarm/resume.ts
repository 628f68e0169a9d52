import { escapeLine } from "../../client/text/escape.ts";
import { command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";

const confirmation = [
  "The restore is confirmed. Scheduled jobs, backups, DNS updates and certificate orders have resumed.",
  "If a previous manager returns, it stops its tasks and joins this cluster.",
];

export const resume = command({
  usage: "swarm resume [OPTIONS]",
  summary: "Confirm a restore, and resume scheduled jobs, backups and certificate orders",
  about:
    "Confirm a restore and resume scheduled jobs, backups and certificate orders. A restore suspends them, so that a test restore cannot send email, overwrite backups or use up rate limits. " +
    "Do not run this command in a drill: the previous managers stop their tasks and join this cluster as soon as they can be reached. " +
    "After 'skein machine init --restore', this command also starts the services. " +
    "Missed runs are handled according to the skein.schedule.misfire label.",
  examples: [
    ["skein swarm resume", "Resume jobs on the restored manager"],
    ["skein -H tcp://10.0.0.11:2376 swarm resume", "Resume jobs through the remote API"],
  ],
  next: "run 'skein service ls' to see the next run of each job",
  flags: { yes: yesFlag },
  arguments: { min: 0, max: 0 },
  run: async (context, { yes }) => {
    const { api, terminal } = context;
    const probe = await api.get("/skein/v1/managers");
    const running = probe.Originals.filter(({ HasLeader }) => HasLeader).map(({ Address }) => Address);
    if (running.length > 0) {
      const text = `the original cluster is still running at ${running.join(", ")}. Its managers will stop their tasks, and join this cluster`;
      terminal.warn(`Warning: ${escapeLine(text)}.\n`);
      await confirmDataLoss(context, {
        yes,
        unattendedError:
          "this would replace the running cluster with the state of the backup: in a drill, do not resume; otherwise, stop the original managers, or add --yes",
      });
    }
    const { Warnings } = await api.post("/skein/v1/resume");
    for (const line of Warnings.length === 0 ? confirmation : [`Nothing to do: ${Warnings.join("; ")}.`])
      terminal.printLine(line);
    return 0;
  },
});
