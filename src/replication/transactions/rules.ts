/** Safety rules that the simulator disables for its negative controls. All are enabled in production. */
export interface TransactionRules {
  /** A key that is only checked gets an intent too. Otherwise two transactions can commit on stale reads. */
  readonly lockChecked: boolean;
  /** A reader that meets an intent looks at the transaction's record. */
  readonly readIntents: boolean;
  /** A gateway records an abort before it drops another gateway's intent. */
  readonly recordAborts: boolean;
  /** A prepare applies the committed intent that it replaces. */
  readonly finishFirst: boolean;
  /** A snapshot reads its keys until two passes agree. */
  readonly readTwice: boolean;
  /** A reader that finds no commit reads the key again, because the record may have been removed in the meantime. */
  readonly confirmIntent: boolean;
  /** An attempt evaluates every expiry at one time. */
  readonly oneTime: boolean;
  /** The claim of an expired key still counts for a while, because other gateways' clocks may be behind. */
  readonly keepExpiredClaims: boolean;
}

export const transactionRules: TransactionRules = {
  lockChecked: true,
  readIntents: true,
  recordAborts: true,
  finishFirst: true,
  readTwice: true,
  confirmIntent: true,
  oneTime: true,
  keepExpiredClaims: true,
};
