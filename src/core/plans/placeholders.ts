import type { Json } from '../basics/json.ts';
import { toMs } from '../basics/time-units.ts';
import type { VerbCall } from '../verbs/verb.ts';

/** The texts of a plan may hold placeholders such as `{run}`, which are filled when the plan runs. */

/** It is written into descriptions and comments, to mark what a run has made. */
export const RUN_MARKER = 'bascule:{run}';
/** Finds the marker of any run. */
export const RUN_MARKER_PATTERN = /(?<![\w-])bascule:[\w-]+/;

/** What the placeholders are filled with. Both are fixed when the run begins, so a resumed run fills in the same. */
export interface PlaceholderValues {
  readonly run: string;
  /** The time of the last approval in epoch milliseconds, when time limits begin. Filling a time throws without it. */
  readonly approvedAt?: number;
}

/**
 * Fills the placeholders in every text of a value.
 * - `{run}` is the id of the run.
 * - `{stamp}` is the time of the approval, as `20261121T003152Z`.
 * - `{until:28800}` is that many seconds after the approval, in the same form.
 * - `{expiry:28800}` is the same without the T, as sshd's `expiry-time` wants it.
 * - `{brace}` is an opening brace, which `asLiteralText` writes.
 *
 * So people approve a length of time, and the times of day that follow from it are not in the fingerprint.
 */
export function fillPlaceholders<T extends Json>(value: T, values: PlaceholderValues): T {
  if (typeof value === 'string') return fillText(value, values) as T;
  if (Array.isArray(value)) return value.map((item: Json) => fillPlaceholders(item, values)) as unknown as T;
  if (value === null || typeof value !== 'object') return value;
  const filled = Object.fromEntries(
    Object.entries(value as { readonly [key: string]: Json }).map(([key, item]) => [
      key,
      fillPlaceholders(item, values),
    ]),
  );
  const isCallWithLiteralArgs = 'asIs' in value && 'verb' in value;
  if (isCallWithLiteralArgs) return restoreLiteralArgs(filled, value as unknown as AnyCall) as T;
  return filled as T;
}

type AnyCall = VerbCall<{ readonly [name: string]: Json }>;

function restoreLiteralArgs(filled: { readonly [key: string]: Json }, { asIs = [], args }: AnyCall): Json {
  const literalArgs = Object.fromEntries(asIs.map((name) => [name, args[name] ?? null]));
  return { ...filled, args: { ...(filled['args'] as { readonly [key: string]: Json }), ...literalArgs } };
}

function fillText(text: string, { run, approvedAt = Number.NaN }: PlaceholderValues): string {
  return text
    .replaceAll('{run}', run)
    .replaceAll('{stamp}', () => formatStamp(approvedAt))
    .replaceAll(/\{(until|expiry):(\d{1,10})\}/g, (_all, kind: string, seconds: string) => {
      const end = formatStamp(approvedAt + toMs(Number(seconds)));
      return kind === 'until' ? end : end.replace('T', '');
    })
    .replaceAll('{brace}', '{');
}

/** Prepares people's text for a call or probe, so that it arrives as it was typed. */
export const asLiteralText = (text: string): string =>
  text.replaceAll(/\{(?=(?:run|stamp|brace|(?:until|expiry):\d+)\})/g, '{brace}');

/** Writes epoch milliseconds as `20261121T003152Z`. */
export function formatStamp(at: number): string {
  return new Date(at).toISOString().replaceAll(/[-:]|\.\d{3}/g, '');
}

/** Reads a stamp as epoch milliseconds. Any other text gives NaN. */
export function parseStamp(text: string): number {
  const pattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
  if (!pattern.test(text)) return Number.NaN;
  return Date.parse(text.replace(pattern, '$1-$2-$3T$4:$5:$6Z'));
}
