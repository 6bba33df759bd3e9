import { DAY, MINUTE } from '../../src/core/basics/time-units.ts';
import type { CommandOption, TakenWords } from '../../src/core/commands/command.ts';
import { meansNoEnd } from '../../src/core/text/read-duration.ts';
import { defineOption, durationReader, patternReader } from './define.ts';

/** These options name people and requests, and say why and for how long. */

/** A person is named by mention, name or id. `findPerson` says who that is. */
export const personOption = defineOption<string>({
  summary: 'Who: a mention, or the name in the config',
  example: 'person:…',
  completes: 'person',
  read: (text) => {
    if (text.length > 80) return { problem: 'person is longer than 80 characters' };
    return { value: text };
  },
});

/** Reads a name of several words, as the chat shows it: `Eli Smith`, `person:Anna de Vries`. `Alice CT` is none. */
export function takeLongName(words: readonly string[], named: Readonly<Record<string, string>>): TakenWords {
  const person = [named['person'] ?? [], words].flat().join(' ');
  const isName = words.length > 0 && /^@?\p{Lu}.* \p{Lu}(?!\p{Lu})\S*$/u.test(person);
  return isName ? { options: { person }, taken: [...words.keys()] } : { options: {}, taken: [] };
}

/** A person; by default the one who typed the command. A command that takes something away never uses this. */
export const meOrPersonOption: CommandOption<string> = { ...personOption, defaultsToAsker: true };

/** Each of the people is named by mention, name or id. */
export const peopleOption = defineOption<readonly string[]>({
  summary: 'Who gets SSH access with their GitHub keys: mentions or names, separated by commas',
  example: 'person:…',
  completes: 'person',
  isList: true,
  read: (text) => {
    const names = text.split(/[,;\s]+/).filter((name) => name !== '');
    if (names.length === 0) return { problem: 'person names nobody' };
    if (names.length > 10) return { problem: `${names.length} people are named, 10 are allowed` };
    return { value: [...new Set(names)] };
  },
});

/** The value is in seconds. The plan compares it with the limit of the config, and names that limit. */
export const readExpiry = durationReader(MINUTE, 100 * 365 * DAY);

export const expiresOption = defineOption({
  summary: 'How long it lasts',
  example: 'for:2h',
  formerly: 'expires',
  takes: 'words',
  read: readExpiry,
});

/** `never` is an infinite number of seconds. */
export const accessExpiresOption = defineOption({
  summary: 'How long it lasts, or never',
  example: 'for:2h',
  formerly: 'expires',
  takes: 'words',
  read: (text) => (meansNoEnd(text) ? { value: Number.POSITIVE_INFINITY } : readExpiry(text)),
});

/** The id of a request is also the id of its run. */
export const requestIdOption = defineOption<string>({
  summary: 'Id of the request, as its card shows it',
  example: 'id:…',
  completes: 'request',
  read: patternReader(/^[A-Za-z0-9][A-Za-z0-9_.:-]{0,79}$/, 'a request id'),
});

/** Its example is a gap, since words that were copied do not say what somebody saw. */
export const seenOption = defineOption<string>({
  summary: 'What you saw that proves that its node is off: power, remote management, provider panel',
  example: 'seen:"…"',
  takes: 'line',
  read: (text) => {
    if (text.length > 200) return { problem: `seen has ${text.length} characters, 200 are allowed` };
    return { value: text };
  },
});

export const reasonOption = defineOption<string>({
  summary: 'Why, in a few words',
  example: 'reason:"disk is being replaced"',
  takes: 'line',
  read: (text) => {
    if (text.length > 200) return { problem: `the reason has ${text.length} characters, 200 are allowed` };
    return { value: text };
  },
});
