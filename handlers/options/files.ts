import type { TakenWords } from '../../src/core/commands/command.ts';
import type { FilePath } from '../../src/core/node-program/nodes.ts';
import { readPath } from '../guest/file-paths.ts';
import { checkTimeText, defineOption, quoteTyped, yesNoOption } from './define.ts';

/** A file or folder inside a container. */
export const pathOption = defineOption<FilePath>({
  summary: 'File or folder, with its path inside the guest',
  example: 'path:/etc/nginx/nginx.conf',
  completes: 'path',
  longest: 5500, // 4000 bytes as base64
  read: readPath,
});

/** The value stays as typed. `requirePastTime` reads it later, since that takes a zone and a clock. */
export const pastTimeOption = (name: string, summary: string) =>
  defineOption<string>({
    summary,
    example: `${name}:2026-12-01`,
    takes: 'words',
    read: (text) => checkTimeText(text, 'past'),
  });

const isTimeText = (text: string): boolean => 'value' in checkTimeText(text, 'past');

/** Returns `older 1` for `Older-1` or `older 1?`, and nothing for what is no label of `file versions`. */
export function readVersionLabel(text: string): string | undefined {
  const [, word, count = ''] = /^(older[ -]?|(?:snapshot|replica|backup) )(\d{1,3})\??$/.exec(text.toLowerCase()) ?? [];
  return word && `${word.replace(/\W/, '')} ${count}`;
}

/** Joins the last words of a line into `from:` if they are one time or label, as in `from:yesterday 14:00`. */
export function takeTimeWords(words: readonly string[], named: Readonly<Record<string, string>>): TakenWords {
  const { vmid, from } = named;
  for (let first = vmid === undefined ? 1 : 0; first < words.length; first += 1) {
    const parts = [...(from === undefined ? [] : [from]), ...words.slice(first)];
    if (parts.length > 1 && (isTimeText(parts.join(' ')) || readVersionLabel(parts.join(' '))))
      return { options: { ...named, from: parts.join(' ') }, taken: [...words.keys()].slice(first) };
  }
  return { options: named, taken: [] };
}

export const fileVersionOption = defineOption<string>({
  summary: 'Which version: latest, yesterday, a date, or a name that file versions lists',
  example: 'from:latest',
  completes: 'version',
  read: (text) => {
    const isVersion = /^(?:[\w.:/ -]{1,320}|(?:[\w-]+:)?@live)$/.test(text);
    const isPath = /^(?:\.\.?$|[.-]*\/)/.test(text);
    if ((isVersion && !isPath) || isTimeText(text) || readVersionLabel(text)) return { value: text };
    return { problem: `${quoteTyped(text)} is not a version as {root}file versions lists them` };
  },
});

export const overwriteOption = yesNoOption(
  'overwrite',
  'Replace the current one and keep it under another name; default: no, restore beside it',
);
