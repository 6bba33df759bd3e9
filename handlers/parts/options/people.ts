import type { Option } from '../../../src/core/command.ts';
import { duration, option, shown } from './define.ts';

/** People, what they ask for, why and for how long. */

/** Somebody by mention, name or id; who that is, findPerson says. */
export const person = option<string>({
  summary: 'Who: a mention, or the name in the config',
  example: 'person:…',
  completes: 'person',
  read: (text) => (text.length <= 80 ? { value: text } : { problem: 'person is longer than 80 characters' }),
});

/** The same, where people mostly ask for themselves. Never where it takes something away. */
export const meOrPerson: Option<string> = { ...person, own: true };

/** Several people, each as in {@link person}. */
export const people = option<readonly string[]>({
  summary: 'Who gets SSH access with their GitHub keys: mentions or names, separated by commas',
  example: 'person:…',
  completes: 'person',
  read: (text) => {
    const all = text.split(/[,;\s]+/).filter((one) => one !== '');
    if (all.length === 0) return { problem: 'person names nobody' };
    return all.length <= 10
      ? { value: [...new Set(all)] }
      : { problem: `${all.length} people are named, 10 are allowed` };
  },
});

/** Seconds. The plan holds it against the limit of the config, and names that. */
export const expires = option({
  summary: 'How long it lasts',
  example: 'expires:2h',
  takes: 'words',
  read: duration(60, 100 * 365 * 86_400),
});

/** Id of a request, which is its run's id too. */
export const request = option<string>({
  summary: 'Id of the request, as its card shows it',
  example: 'id:…',
  completes: 'request',
  read: (text) =>
    /^[A-Za-z0-9][A-Za-z0-9_.:-]{0,79}$/.test(text)
      ? { value: text }
      : { problem: `${shown(text)} is not a request id` },
});

const SEEN = 'the provider panel says it is powered off';

/** Copied from a card or the manual, they are nobody's own. */
export const isSeenExample = (text: string): boolean => plainWords(text) === plainWords(SEEN);
const plainWords = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, ' ')
    .trim();

/** A person's own words, kept in the audit: a bare yes would say nothing to whoever reads them later. */
export const seen = option<string>({
  summary: 'What you saw that proves that its node is off: power, remote management, provider panel',
  example: `seen:"${SEEN}"`,
  takes: 'line',
  read: (text) => {
    if (text.length > 200) return { problem: `seen has ${text.length} characters, 200 are allowed` };
    const words = plainWords(text);
    return words.length >= 10 && words.includes(' ')
      ? { value: text }
      : { problem: `${shown(text)} does not say what you saw, and where` };
  },
});

export const reason = option<string>({
  summary: 'Why, in a few words',
  example: 'reason:"disk is being replaced"',
  takes: 'line',
  read: (text) =>
    text.length <= 200 ? { value: text } : { problem: `the reason has ${text.length} characters, 200 are allowed` },
});
