/**
 * A shell command for helpers whose memory usage grows with the data, such as restic and rsync. They would inherit
 * skeind's protection from the OOM killer, and the kernel would then kill a database to make room for its backup. A killed
 * helper only fails an operation that can be repeated, so the helper is the kernel's first choice.
 */
export const raiseOomScoreScript = "echo 1000 >/proc/self/oom_score_adj";
