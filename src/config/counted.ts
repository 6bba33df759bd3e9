import { z } from 'zod';
import { readConfigDuration } from '../core/text/read-duration.ts';
import { readSize } from '../core/text/read-size.ts';
import { HOUR } from '../core/time-units.ts';
import { issueText } from './issues.ts';

/** Numbers that people also write with their unit: `memory: 16G`, `storageFull: 90%`. */

type Unit = 'GiB' | 'MiB' | '%' | 'h';

/** For editors, which know no more of it than this. */
const FORM = String.raw`^\s*\d+([.]\d+)?\s*[A-Za-z%]*\s*$`;

const EXAMPLES: Readonly<Record<Unit, string>> = { GiB: '8 or 8G', MiB: '2048 or 2G', '%': '90', h: '1 or 90min' };

/** The number in this unit, or what is wrong with the text. */
function read(text: string, unit: Unit): number | string {
  const bare = /^\s*\d+(?:\.\d+)?\s*$/.test(unit === '%' ? text.replace('%', '') : text);
  if (bare) return Number.parseFloat(text);
  if (unit === '%') return 'is not a percentage';
  if (unit === 'h') return (readConfigDuration(text, 'minutes') ?? Number.NaN) / HOUR || 'is not a number of hours';
  const size = readSize(text, unit);
  return 'value' in size ? size.value : size.problem;
}

/** `rule`: what the number must be. */
export function counted(unit: Unit, rule: z.ZodNumber) {
  const written = z
    .string()
    .meta({ pattern: FORM })
    .transform((text, context) => {
      const value = read(text, unit);
      const checked = typeof value === 'number' ? rule.safeParse(value, { error: issueText }) : undefined;
      if (checked?.success) return checked.data;
      const problems = checked ? checked.error.issues : [{ message: `${value}: write for example ${EXAMPLES[unit]}` }];
      for (const { message } of problems) context.addIssue({ code: 'custom', message, input: text });
      return z.NEVER;
    });
  return z.union([rule.meta({ 'x-unit': unit }), written]);
}
