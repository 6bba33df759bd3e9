/** What the log of a migration says. It is stored as the result of the step. */
export interface MigrationResult {
  /** The downtime of the guest, in seconds. */
  readonly away?: number;
  /** The guest was to run on the target, but somebody had stopped it before it moved. */
  readonly stopped?: true;
  readonly copied?: { readonly bytes: number; readonly seconds: number };
}

export function asMigrationResult(value: unknown): MigrationResult {
  if (value === null || typeof value !== 'object') return {};
  return value as MigrationResult;
}
