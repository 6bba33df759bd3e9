import type { CompletionChoice, CompletionQuery } from '../../core/chat/chat.ts';
import type { Guest } from '../../core/cluster/cluster.ts';
import { groupNamesOf, termsOfSelection } from '../../core/commands/guest-selection.ts';
import { countOf } from '../../core/text/format.ts';

/** Discord takes no longer value, and a list that was cut would name other guests. */
const MAX_VALUE_LENGTH = 100;

export function groupChoices(guests: readonly Guest[]): readonly CompletionChoice[] {
  const terms = (['tag', 'pool'] as const).flatMap((kind) =>
    guests.flatMap((guest) => groupNamesOf(guest, kind).map((name) => `${kind}:${name}`)),
  );
  const groups = Map.groupBy(terms.sort(), (term) => term);
  return [...groups].map(([value, { length }]) => ({ label: `${value} (${countOf(length, 'guest')})`, value }));
}

/** A choice replaces all that was typed, so each repeats the list up to its last comma. */
export async function completeLastTerm(
  query: CompletionQuery,
  complete: (query: CompletionQuery) => Promise<readonly CompletionChoice[]>,
): Promise<readonly CompletionChoice[]> {
  const start = query.typed.lastIndexOf(',') + 1;
  const earlier = termsOfSelection(query.typed.slice(0, start).toLowerCase());
  const before = query.typed.slice(0, start).trim();
  // The label of a guest begins with its number and name.
  const isNew = ({ label }: CompletionChoice) =>
    !label
      .toLowerCase()
      .split(' ', 2)
      .some((word) => earlier.includes(word));
  return (await complete({ ...query, typed: query.typed.slice(start) }))
    .filter(isNew)
    .map(({ label, value }) => ({ label: `${before} ${label}`, value: before + value }))
    .filter(({ value }) => value.length <= MAX_VALUE_LENGTH);
}
