/** Exit codes other than 1 (failure) and 2 (usage error). */
export const exitCodes = {
  ok: 0,
  /** The key does not exist, a condition of `cas` or `transact` did not hold, or a check of rules or indexes failed. */
  noMatch: 3,
  /** The key has conflicting versions, or a version that the write had not read. */
  conflict: 4,
  /** Replicas were unavailable, so a backup may be missing keys or an index was not fully verified. */
  incomplete: 5,
  /** 128 plus the number of SIGINT, as shells report it. */
  interrupted: 130,
} as const;
