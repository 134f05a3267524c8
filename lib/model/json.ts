/** Plain JSON. Options of workloads and checks can hold nothing else. */
export type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };
