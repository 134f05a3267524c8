/** In the runner of a search, this variable contains the workers' settings (`WorkerTerms`). */
export const JOB_WORKERS = "NOMOS_RUN_JOB_WORKERS";
/** In a worker of a search, this variable contains an owner reference to its pod, which owns the worker's networks. */
export const JOB_OWNER = "NOMOS_RUN_JOB_OWNER";
