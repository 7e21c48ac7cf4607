export const valueBytes = 100;

export interface Options {
  readonly rounds: number;
  readonly seconds: number;
  /** The length of each case's uncounted round. */
  readonly warmUpSeconds: number;
  /** Selects cases by name. */
  readonly match: RegExp;
  /** Holds the databases and the load plans. */
  readonly directory: string;
  /** The directory for the gateways' CPU profiles. Undefined turns profiling off. */
  readonly profile: string | undefined;
}
