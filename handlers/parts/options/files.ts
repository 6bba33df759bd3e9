import type { FilePath } from '../../../src/core/nodes.ts';
import { readPath } from '../paths.ts';
import { option, shown, timeText, yesNo } from './define.ts';

/** A file or folder inside a container. */
export const path = option<FilePath>({
  summary: 'File or folder, with its path inside the container',
  example: 'path:/etc/nginx/nginx.conf',
  completes: 'path',
  longest: 5500, // 4000 bytes as base64
  read: readPath,
});

/** The value stays as typed. `requirePastTime` reads it later, since that takes a zone and a clock. */
export const moment = (name: string, summary: string) =>
  option<string>({
    summary,
    example: `${name}:2026-12-01`,
    takes: 'words',
    read: (text) => timeText(text, 'past'),
  });

export const from = option<string>({
  summary: 'Which version: current, a snapshot, node:snapshot or pbs:time, as file versions lists them',
  example: 'from:autodaily261114020001',
  completes: 'version',
  read: (text) => {
    const isVersion = /^(?:[\w.:/ -]{1,320}|(?:[\w-]+:)?@live)$/.test(text);
    const isPath = /^(?:\.\.?$|[.-]*\/)/.test(text);
    if (isVersion && !isPath) return { value: text };
    return { problem: `${shown(text)} is not a version as {root}file versions lists them` };
  },
});

export const overwrite = yesNo(
  'overwrite',
  'Replace the current one and keep it under another name; default: no, restore beside it',
);
