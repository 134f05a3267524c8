/** In the runner of a search, this variable contains the workers' settings (`WorkerTerms`). */
export const JOB_WORKERS = "NOMOS_RUN_JOB_WORKERS";
/** In a search worker, this variable names the worker's pod. Kubernetes deletes the worker's networks with that pod. */
export const JOB_OWNER = "NOMOS_RUN_JOB_OWNER";
