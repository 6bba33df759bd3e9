import type { FilePath } from '../../src/core/nodes.ts';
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

export const fileVersionOption = defineOption<string>({
  summary: 'Which version: current, a snapshot, a replica or a backup, as file versions names it',
  example: 'from:autodaily261114020001',
  completes: 'version',
  read: (text) => {
    const isVersion = /^(?:[\w.:/ -]{1,320}|(?:[\w-]+:)?@live)$/.test(text);
    const isPath = /^(?:\.\.?$|[.-]*\/)/.test(text);
    if (isVersion && !isPath) return { value: text };
    return { problem: `${quoteTyped(text)} is not a version as {root}file versions lists them` };
  },
});

export const overwriteOption = yesNoOption(
  'overwrite',
  'Replace the current one and keep it under another name; default: no, restore beside it',
);
