/**
 * A platform's picker of people. It stands before the field's own input, which still takes people of the config who have
 * no account there, and those who have left. Neither can be required then, and the bot says when both are empty.
 */
export interface PeoplePicker {
  /** The accounts that are picked at first. If there are any, they stand for the field's value. */
  readonly accounts: readonly string[];
  readonly isList: boolean;
}

export const BESIDE_PICKER = { label: 'Or a name', hint: 'For somebody who cannot be picked above' } as const;

/** The id of a picker says what its answer does to a name in the other input: the input that was empty at first wins. */
export function pickerId(field: string, { accounts, isList }: PeoplePicker): string {
  if (isList) return `adds:${field}`;
  return `${accounts.length > 0 ? 'yields' : 'replaces'}:${field}`;
}

/** Puts the accounts of each picker, given by its id, into the answer of its field as mentions. */
export function withPickedPeople(
  typed: Readonly<Record<string, string>>,
  picked: ReadonlyMap<string, readonly string[]>,
): Record<string, string> {
  const answers = new Map(Object.entries(typed));
  for (const [id, accounts] of picked) {
    const [effect, field] = id.split(':');
    if (field === undefined || accounts.length === 0) continue;
    const name = answers.get(field)?.trim();
    if (name && effect === 'yields') continue;
    const people = accounts.map((account) => `<@${account}>`);
    if (name && effect === 'adds') people.push(name);
    answers.set(field, people.join(','));
  }
  return Object.fromEntries(answers);
}

interface Suggestion {
  readonly label: string;
  readonly value: string;
}

/** Suggestions may be late or incomplete, and Slack takes nothing else. So what was typed is always one of them. */
export function withTypedValue(found: readonly Suggestion[], typed: string, limit: number): readonly Suggestion[] {
  const value = typed.trim();
  const shown = found.slice(0, limit);
  if (value === '' || shown.some((choice) => choice.value === value)) return shown;
  return [...shown.slice(0, limit - 1), { label: value, value }];
}
