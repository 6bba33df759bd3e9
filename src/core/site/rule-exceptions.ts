import type { GuestDetail } from '../cluster/cluster.ts';
import type { GuestRule } from './house-rules.ts';

/**
 * A guest may differ from a rule when it has the tag `except-swap` and a line in its notes that says why:
 * `except-swap: the database needs it`, or `except-swap until 2027-03-31: …`. Both can be written in Proxmox as well.
 */
export interface RuleException {
  readonly reason: string;
  /** The last day on which it holds, `2027-03-31`. */
  readonly until?: string;
}

export const exceptionTag = (rule: GuestRule): string => `except-${rule}`;

/** The line may be an item of a Markdown list. */
const linePattern = (rule: GuestRule): RegExp =>
  new RegExp(`^[ \\t*-]*${exceptionTag(rule)}(?: until (\\d{4}-\\d{2}-\\d{2}))?:[ \\t]*(\\S.*)$`, 'im');

/** Proxmox shows notes as Markdown, where `<dana>` would vanish and an image would load. `a_b` is no markup. */
const MARKUP = /[\\`*~[\]<>]|&(?=#?\w+;)|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;
const ESCAPED = /\\([\\`*~[\]<>&_])/g;

/** Returns the exception, or why its tag does not count, or undefined where there is no tag. `today` reads `2027-03-31`. */
export function readRuleException(
  { tags, description }: Pick<GuestDetail, 'tags' | 'description'>,
  rule: GuestRule,
  today: string,
): RuleException | { readonly invalid: string } | undefined {
  const tag = exceptionTag(rule);
  if (!tags.some((text) => text.toLowerCase() === tag)) return undefined;
  const [, until, reason] = linePattern(rule).exec(description) ?? [];
  if (reason === undefined) return { invalid: `it has the tag ${tag}, but its notes give no reason` };
  if (until !== undefined && until < today) return { invalid: `its exception ended on ${until}` };
  return { reason: reason.trim().replace(ESCAPED, '$1'), until };
}

/** Returns the notes without the old line of that rule, and with the new one at their end. */
export function notesWithException(description: string, rule: GuestRule, exception: RuleException | undefined): string {
  const kept = description
    .split('\n')
    .filter((text) => !linePattern(rule).test(text))
    .join('\n')
    .trimEnd();
  if (!exception) return kept;
  const { reason, until } = exception;
  const end = until === undefined ? '' : ` until ${until}`;
  const added = `${exceptionTag(rule)}${end}: ${reason.replace(MARKUP, '\\$&')}`;
  return kept === '' ? added : `${kept}\n\n${added}`;
}
