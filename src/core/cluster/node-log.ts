/** Times are epoch milliseconds. By default the period is one day, and ends now by the node's clock. */
export interface NodeLogFilter {
  readonly unit?: string | undefined;
  readonly since?: number | undefined;
  readonly until?: number | undefined;
}

export interface NodeLog {
  /** The last lines of the period, which has `total`. They may hold secrets, and their times are in `zone`. */
  readonly lines: readonly string[];
  readonly total: number;
  readonly zone: string;
  readonly since: number;
  readonly until: number;
}
