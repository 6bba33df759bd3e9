import { z } from 'zod';
import { HOUR } from '../../core/basics/time-units.ts';
import { readConfigDuration } from '../../core/text/read-duration.ts';
import { readSize } from '../../core/text/read-size.ts';
import { zodIssueMessage } from '../value-problems.ts';

/** Numbers that people also write with their unit: `memory: 16G`, `storageFull: 90%`. */

type Unit = 'GiB' | 'MiB' | '%' | 'h';

/** The JSON Schema gives editors this pattern, which is all that they can check. */
const EDITOR_PATTERN = String.raw`^\s*\d+([.]\d+)?\s*[A-Za-z%]*\s*$`;

const EXAMPLES: Readonly<Record<Unit, string>> = { GiB: '8 or 8G', MiB: '2048 or 2G', '%': '90', h: '1 or 90min' };

/** Returns the number in this unit, or a text that says what is wrong. */
function readInUnit(text: string, unit: Unit): number | string {
  const digits = unit === '%' ? text.replace('%', '') : text;
  const isPlainNumber = /^\s*\d+(?:\.\d+)?\s*$/.test(digits);
  if (isPlainNumber) return Number.parseFloat(text);
  if (unit === '%') return 'is not a percentage';
  if (unit === 'h') {
    const seconds = readConfigDuration(text, 'minutes');
    return seconds ? seconds / HOUR : 'is not a number of hours';
  }
  const size = readSize(text, unit);
  return 'value' in size ? size.value : size.problem;
}

/** A setting that is a number in `unit`, or a text with a unit of its own. Either must satisfy `rule`. */
export function quantitySetting(unit: Unit, rule: z.ZodNumber) {
  const withUnit = z
    .string()
    .meta({ pattern: EDITOR_PATTERN })
    .transform((text, context) => {
      const refuse = (messages: readonly string[]) => {
        for (const message of messages) context.addIssue({ code: 'custom', message, input: text });
        return z.NEVER;
      };
      const value = readInUnit(text, unit);
      if (typeof value === 'string') return refuse([`${value}: write for example ${EXAMPLES[unit]}`]);
      const checked = rule.safeParse(value, { error: zodIssueMessage });
      if (!checked.success) return refuse(checked.error.issues.map(({ message }) => message));
      return checked.data;
    });
  return z.union([rule.meta({ 'x-unit': unit }), withUnit]);
}
