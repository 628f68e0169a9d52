import type { Feature } from "../feature.ts";
import { findColocation } from "./colocation.ts";

/** Reports services whose replicas all run on one node. */
export const redundancy: Feature = {
  findServiceProblems: (view, service, now) => {
    const colocation = findColocation(view, service);
    return colocation === undefined || colocation.reportAt > now ? [] : [colocation.problem];
  },
  explain: (view, service) => {
    const problem = findColocation(view, service)?.problem;
    return problem === undefined ? {} : { Warnings: [`${problem.title}: ${problem.cause}`] };
  },
};
