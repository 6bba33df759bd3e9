import { SCHEDULED } from '../../../src/core/defaults.ts';
import { AUTO } from '../snapshots.ts';
import { option, type Reading, shown } from './define.ts';

/** Proxmox reads the name as a pve-configid, in which upper and lower case differ. */
function readSnapshot(text: string): Reading<string> {
  if (text.length > 40) return { problem: `the snapshot's name has ${text.length} characters, 40 are allowed` };
  if (/^[a-z][a-z0-9_-]+$/i.test(text)) return { value: text };
  return { problem: `${shown(text)} is not a snapshot's name: a letter, then at least one letter, digit, - or _` };
}

export const snapshot = option<string>({
  summary: 'Name of the snapshot',
  example: 'snapshot:…',
  completes: 'snapshot',
  read: readSnapshot,
});

/** It refuses names that Proxmox uses itself, or that a schedule would take for its own and delete. */
export const newSnapshot = option<string>({
  summary: 'Name of the new snapshot: 2 to 40 letters, digits, - and _, a letter first',
  example: 'snapshot:before-upgrade',
  read: (text) => {
    if (['current', 'pending', 'vzdump'].includes(text.toLowerCase()))
      return { problem: `${shown(text)} is a name that Proxmox uses itself` };
    if (AUTO.test(text))
      return { problem: `${shown(text)} looks like a name of proxmox-autosnap, which would delete it` };
    if (SCHEDULED.test(text)) return { problem: `${shown(text)} is a name for scheduled snapshots` };
    return readSnapshot(text);
  },
});

export const description = option<string>({
  summary: 'What it is for, in a few words',
  example: 'description:"before v2"',
  takes: 'line',
  read: (text) => {
    if (text.length > 200) return { problem: `the description has ${text.length} characters, 200 are allowed` };
    if (/bascule:/i.test(text))
      return { problem: 'the description contains "bascule:", the mark of what the bot created' };
    return { value: text };
  },
});
