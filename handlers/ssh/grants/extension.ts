import { toMs } from '../../../src/core/basics/time-units.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { meansNoEnd } from '../../../src/core/text/read-duration.ts';
import { defineOption } from '../../options/define.ts';
import { readExpiry } from '../../options/people.ts';
import type { PeriodOptions } from '../../options/period.ts';

/** `for:2d` counts from the approval, and `for:+2d` from the present end of the access. Both are in seconds. */
type Length = number | { readonly more: number };

export interface Extension {
  readonly for?: Length | undefined;
  readonly until?: string | undefined;
}

export const extensionOption = defineOption<Length>({
  summary: 'How long it lasts from the approval, or never; +2d adds to its present end',
  example: 'for:+2d',
  formerly: 'expires',
  takes: 'words',
  read(text) {
    if (meansNoEnd(text)) return { value: Number.POSITIVE_INFINITY };
    if (!text.startsWith('+')) return readExpiry(text);
    const added = readExpiry(text.slice(1).trim());
    return 'value' in added ? { value: { more: added.value } } : added;
  },
});

/** Time that is added becomes a fixed end, so that a plan which is made again does not add it twice. */
export function periodOfExtension(typed: Extension, grants: readonly Grant[], now: number): PeriodOptions {
  if (typeof typed.for !== 'object') return { for: typed.for, until: typed.until };
  const ends = grants.map(({ until }) => (until === undefined ? Number.POSITIVE_INFINITY : parseStamp(until)));
  const end = Math.max(...ends);
  if (end === Number.POSITIVE_INFINITY)
    throwRefusal('conflict', { why: 'The access has no end to add to', next: 'nothing to do', needless: true });
  // Access that has ended is refused later, with the line for a new grant. Beside `until:`, it is refused as any `for:` is.
  if (end <= now || typed.until !== undefined) return { for: typed.for.more, until: typed.until };
  return { for: undefined, until: new Date(end + toMs(typed.for.more)).toISOString() };
}
