/** The number of log lines that are shown for a failed task. */
export const failureLogLines = 20;
