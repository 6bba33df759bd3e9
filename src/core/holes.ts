import type { NodeCall } from './effects.ts';
import type { Json } from './json.ts';

/** Named holes in the texts of a plan, filled when it runs. */

/** The text that marks what a run made; written into descriptions and comments. */
export const MARKER = 'bascule:{run}';

/** What the holes are filled with. Both are fixed when the run begins, so a resumed run fills them alike. */
export interface Filling {
  readonly run: string;
  /** Epoch milliseconds of the last approval: leases begin then. Without it a hole that needs it throws. */
  readonly approvedAt?: number;
}

/**
 * Fills the named holes of every text in a value. `{run}`: the run's id. `{until:28800}`: so many seconds after the
 * approval, and `{stamp}`: the approval itself, both as `20261121T003152Z`; `{expiry:28800}` the same without the T,
 * as sshd's expiry-time wants it. Lengths are hashed and approved; the clock times that come of them are not.
 */
export function fillHoles<T extends Json>(value: T, filling: Filling): T {
  if (typeof value === 'string') return fillText(value, filling) as T;
  if (Array.isArray(value)) return value.map((item: Json) => fillHoles(item, filling)) as unknown as T;
  if (value === null || typeof value !== 'object') return value;
  const filled = Object.fromEntries(
    Object.entries(value as { readonly [key: string]: Json }).map(([key, item]) => [key, fillHoles(item, filling)]),
  );
  return ('asIs' in value && 'verb' in value ? leftAsIs(filled, value as unknown as NodeCall) : filled) as T;
}

function leftAsIs(filled: { readonly [key: string]: Json }, { asIs = [], args }: NodeCall): Json {
  const kept = Object.fromEntries(asIs.map((name) => [name, args[name] ?? null]));
  return { ...filled, args: { ...(filled['args'] as { readonly [key: string]: Json }), ...kept } };
}

function fillText(text: string, { run, approvedAt = Number.NaN }: Filling): string {
  return text
    .replaceAll('{run}', run)
    .replaceAll('{stamp}', () => stamp(approvedAt))
    .replaceAll(/\{(until|expiry):(\d{1,10})\}/g, (_all, kind: string, seconds: string) => {
      const end = stamp(approvedAt + Number(seconds) * 1000);
      return kind === 'until' ? end : end.replace('T', '');
    });
}

/** `20261121T003152Z` */
export function stamp(at: number): string {
  return new Date(at).toISOString().replaceAll(/[-:]|\.\d{3}/g, '');
}

/** Epoch milliseconds of a {@link stamp}; NaN for anything else. */
export function stampTime(text: string): number {
  const stamp = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
  return stamp.test(text) ? Date.parse(text.replace(stamp, '$1-$2-$3T$4:$5:$6Z')) : Number.NaN;
}
