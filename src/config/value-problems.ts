import type { z } from 'zod';

/** Zod says this when no form of a union fits, unless the schema has a better message. */
const DEFAULT_UNION_MESSAGE = 'Invalid input';

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list, in brackets: [one, two]',
  tuple: 'a list, in brackets: [one, two]',
  object: 'a block of settings',
  record: 'a block of settings',
};

/** What is counted when a setting is too short or too long. A number has no entry, since its value is compared. */
const LENGTH_UNITS: Readonly<Record<string, string>> = { string: 'characters', array: 'entries' };

/** YAML reads a key with nothing after its colon as null. */
function emptyValueHint(input: unknown): string {
  return input === null ? 'has no value: remove the line, or write one. It ' : '';
}

/** Says what is wrong with a setting. Returns undefined where the message of zod or of the schema is good enough. */
export function zodIssueMessage(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code === 'invalid_type') {
    if (issue.input === undefined) return 'is missing';
    return `${emptyValueHint(issue.input)}must be ${TYPE_NAMES[issue.expected] ?? issue.expected}`;
  }
  if (issue.code === 'invalid_value')
    return `${emptyValueHint(issue.input)}must be one of ${issue.values.map(String).join(', ')}`;
  const unit = LENGTH_UNITS[String((issue as { origin?: unknown }).origin)];
  if (issue.code === 'too_small') {
    if (!unit) return `must be ${issue.minimum} or more`;
    if (issue.minimum === 1) return 'must not be empty';
    return `must have at least ${issue.minimum} ${unit}`;
  }
  if (issue.code === 'too_big') {
    if (!unit) return `must be ${issue.maximum} or less`;
    return `must have at most ${issue.maximum} ${unit}`;
  }
  if (issue.code === 'invalid_format' && issue.format === 'url')
    return 'must be an address such as https://example.org';
  return undefined;
}

/** For a setting that may have one of several forms, returns the issues of the form that comes closest. */
export function issuesOfClosestForm(issue: z.core.$ZodIssue): readonly z.core.$ZodIssue[] {
  if (issue.code !== 'invalid_union' || issue.message !== DEFAULT_UNION_MESSAGE) return [issue];
  const [closest] = [...issue.errors].sort(
    (a, b) => Number(hasWrongType(a)) - Number(hasWrongType(b)) || a.length - b.length,
  );
  if (!closest) return [issue];
  return closest.flatMap((inner) => issuesOfClosestForm({ ...inner, path: [...issue.path, ...inner.path] }));
}

/** The value is of another type altogether, for example a text where this form is a number. */
const hasWrongType = ([first]: readonly z.core.$ZodIssue[]): boolean =>
  first?.code === 'invalid_type' && first.path.length === 0;
