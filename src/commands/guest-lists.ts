import { z } from 'zod';
import type { ChangeCommand, Command, CommandOption } from '../core/commands/command.ts';
import { isGroupKind, isGuestSelection } from '../core/commands/guest-selection.ts';
import { isGuestOption } from './option-kinds.ts';
import type { CommandToken } from './tokens.ts';

/** This file lets `vmid` take several guests, and finds them in a typed line. */

export const SEVERAL_GUESTS_HINT = '; several: a,b or tag:x or pool:x';

export const takesSeveralGuests = (command: Command): command is ChangeCommand =>
  'plan' in command && command.severalGuests === true;

/** Some commands, such as `backup cover`, have always made one plan for a list. */
export const takesGuestList = (command: Command): boolean =>
  takesSeveralGuests(command) || command.options['vmid']?.isList === true;

/** One guest is read as ever, and several as an array of terms. A command that has not opted in says why it takes one. */
export function withGuestSelection(command: ChangeCommand, one: CommandOption, list: CommandOption): CommandOption {
  const { name, risk, severalGuests } = command;
  if (severalGuests && risk === 'destructive')
    throw new Error(`${name} is destructive, and may not take several guests`);
  const why = risk === 'destructive' ? 'can destroy data, so it takes' : 'takes';
  const refusal = z.never({ error: `this command ${why} no list, tag or pool of guests: name one at a time` });
  const read = (text: string | undefined) => {
    if (isGuestSelection(text)) return (severalGuests ? list.schema : refusal).safeParse(text);
    return one.schema.safeParse(text);
  };
  const schema = z
    .string()
    .optional()
    .transform((text, context) => {
      const asTyped = read(text);
      // In a field of its own, people also write `web1 web2` and `web1 and web2`.
      const withCommas = !asTyped.success && read(text?.trim().replace(/\s+(?:and\s+)?/g, ','));
      const result = withCommas && Array.isArray(withCommas.data) ? withCommas : asTyped;
      for (const { message } of result.error?.issues ?? [])
        context.issues.push({ code: 'custom', message, input: text });
      return result.data;
    });
  return { ...one, schema, summary: severalGuests ? one.summary + SEVERAL_GUESTS_HINT : one.summary };
}

/** People type `CT 102`, as cards write it. */
export const isTypeAndVmid = (word: string, next = ''): boolean =>
  /^(?:ct|vm|lxc|guest|container)$/i.test(word) && /^#?\d+[.,]?$/.test(next);

export const continuesGuests = (word: string, next: string, isList: boolean): boolean =>
  isTypeAndVmid(word, next) || (isList && (word.endsWith(',') || next.startsWith(',')));

/**
 * The tokens at the start of `rest` that may select guests, such as those of `web1, web2` or `tag: db`. The last
 * `neededWords` bare words are left for other options, as in `snapshot create 103, before`.
 */
export function leadingSelection(command: Command, rest: readonly CommandToken[], neededWords: number) {
  const [first, ...others] = rest;
  if (!first || !('plan' in command) || !isGuestOption(command.options['vmid'])) return [];
  const isOwnOption = ({ name = '' }: CommandToken) => Object.hasOwn(command.options, name);
  if (first.name !== undefined && first.name !== 'vmid' && !isGroupKind(first.name)) return [];
  const taken = [first];
  let last = first;
  let spareWords = leadingWords(command, others) - neededWords;
  for (const token of takesGuestList(command) ? others : []) {
    const isTerm = token.name === undefined ? spareWords > 0 : isGroupKind(token.name) && !isOwnOption(token);
    if (!isTerm || !(last.value === '' || continuesGuests(last.value, token.value, true))) break;
    if (token.name === undefined) spareWords -= 1;
    taken.push(token);
    last = token;
  }
  if (first.name === 'vmid' || !isOwnOption(first)) return taken;
  // A site's script may have an option `tag` or `pool` that has nothing to do with guests.
  if (command.name.startsWith('script ')) return [];
  // `set pool:web 110` moves a guest into the pool. The pool selects only if nothing else does, and more is to be set.
  const after = rest.slice(taken.length);
  const setsMore = after.some((token) => isOwnOption(token) && !['reason', 'cluster', 'at'].includes(token.name ?? ''));
  const namesGuest = leadingWords(command, after) > 0 || after.some(({ name }) => name === 'tag');
  return takesSeveralGuests(command) && setsMore && !namesGuest ? taken : [];
}

/** Counts the bare words before any option that may take them as a part of its value. */
function leadingWords({ options }: Command, tokens: readonly CommandToken[]): number {
  const end = tokens.findIndex(({ name = '', quoted }) => !quoted && options[name]?.takes !== undefined);
  return tokens.slice(0, end < 0 ? undefined : end).filter(({ name }) => name === undefined).length;
}
