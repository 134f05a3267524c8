/** In the runner of a search, this variable has the settings of its workers (`WorkerTerms`). */
export const JOB_WORKERS = "NOMOS_RUN_JOB_WORKERS";
/** In a worker of a search, this variable has the reference to its pod, which owns the networks that it makes. */
export const JOB_OWNER = "NOMOS_RUN_JOB_OWNER";
