/* Operation arguments for features that Swarm lacks: affinity, volume affinity and scheduled jobs. */

export const extensionOptions = [
  "label=skein.affinity=service==a",
  "label=skein.affinity=service!=a",
  "label=skein.affinity=service!=b",
  "label=skein.affinity=service!=c,service!=b",
  "label=skein.affinity=service==b,service!=c",
  "label=skein.affinity",
  "volume=data:/data",
  "volume=data:/data",
  "volume=:/data",
  "label=skein.volume-affinity=off",
  "label=skein.volume-affinity",
];

/** Only jobs accept these labels. Creating or updating any other service with them is rejected. */
export const scheduleOptions = [
  "label=skein.schedule=*~*~*~*~*",
  "label=skein.schedule=*/7~*~*~*~*",
  "label=skein.schedule.overlap=queue",
  "label=skein.schedule.overlap=replace",
  "label=skein.schedule.misfire=skip",
  "label=skein.schedule.suspend=true",
  "label=skein.schedule.suspend=false",
];

/** The possible lengths of a period in which the cluster has no leader, in milliseconds. */
export const leaderlessDurations = ["1000", "59000", "130000", "4000000"];
