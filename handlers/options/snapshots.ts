import { DAY, MINUTE } from '../../src/core/basics/time-units.ts';
import { SCHEDULED_SNAPSHOT_NAME } from '../../src/core/site/house-rules.ts';
import { asMinutesAndMonths, meansNoEnd } from '../../src/core/text/read-duration.ts';
import { AUTOSNAP_NAME } from '../guest/snapshots.ts';
import { untilTimeOption } from './alerts.ts';
import { checkTimeText, defineOption, durationReader, type OptionReading, quoteTyped } from './define.ts';

/** Proxmox reads the name as a pve-configid, in which upper and lower case differ. */
function readSnapshot(text: string): OptionReading<string> {
  if (text.length > 40) return { problem: `the snapshot's name has ${text.length} characters, 40 are allowed` };
  if (/^[a-z][a-z0-9_-]+$/i.test(text)) return { value: text };
  return { problem: `${quoteTyped(text)} is not a snapshot's name: a letter, then at least one letter, digit, - or _` };
}

export const snapshotOption = defineOption<string>({
  summary: 'Name of the snapshot',
  example: 'snapshot:…',
  completes: 'snapshot',
  read: readSnapshot,
});

/** It refuses names that Proxmox uses itself, or that a schedule would take for its own and delete. */
export const newSnapshotOption = defineOption<string>({
  summary: 'Name of the new snapshot: 2 to 40 letters, digits, - and _, a letter first',
  example: 'snapshot:before-upgrade',
  alsoNamed: 'name',
  read: (text) => {
    if (['current', 'pending', 'vzdump'].includes(text.toLowerCase()))
      return { problem: `${quoteTyped(text)} is a name that Proxmox uses itself` };
    if (AUTOSNAP_NAME.test(text))
      return { problem: `${quoteTyped(text)} looks like a name of proxmox-autosnap, which would delete it` };
    if (SCHEDULED_SNAPSHOT_NAME.test(text)) return { problem: `${quoteTyped(text)} is a name for scheduled snapshots` };
    return readSnapshot(text);
  },
});

export const snapshotNotesOption = defineOption<string>({
  summary: 'What it is for, in a few words',
  example: 'notes:"before v2"',
  formerly: 'description',
  takes: 'line',
  read: readRemark,
});

/** Reads a text that is stored beside the marker of a run. */
export function readRemark(text: string): { value: string } | { problem: string } {
  if (text.length > 200) return { problem: `the text has ${text.length} characters, 200 are allowed` };
  if (/bascule:/i.test(text)) return { problem: 'the text contains "bascule:", the mark of what the bot created' };
  return { value: text };
}

/** As minutes, a bare `m` would delete snapshots that somebody meant to keep for months. */
function minutesOrMonths<T>(read: (text: string) => OptionReading<T>) {
  return {
    read: (text: string): OptionReading<T> => {
      const both = asMinutesAndMonths(text);
      if (!both) return read(text);
      return { problem: `${quoteTyped(text)} may mean minutes or months: write ${both.minutes} or ${both.months}` };
    },
    meanings(text: string) {
      const both = asMinutesAndMonths(text.trim());
      if (!both) return [];
      return [
        { label: both.minutes.replace(/\s*min/, ' minutes'), value: both.minutes },
        { label: both.months.replace(/\s*mo/, ' months'), value: both.months },
      ];
    },
  };
}

const readLifetime = durationReader(MINUTE, 3650 * DAY);

export const olderThanOption = defineOption({
  summary: 'Only snapshots that are older than this',
  example: 'older:7d',
  takes: 'words',
  ...minutesOrMonths(readLifetime),
});

/** `for:never` is an infinite number of seconds. */
export const snapshotEndOptions = {
  for: defineOption({
    summary: 'How long it is kept before Bascule deletes it; default: with no end',
    example: 'for:3d',
    takes: 'words',
    ...minutesOrMonths((text) => (meansNoEnd(text) ? { value: Number.POSITIVE_INFINITY } : readLifetime(text))),
  }),
  until: defineOption({
    summary: untilTimeOption.summary,
    example: 'until:18:00',
    takes: 'words',
    ...minutesOrMonths((text) => checkTimeText(text, 'future')),
  }),
};

const keptLonger = minutesOrMonths<number | { readonly more: number }>((text) =>
  meansNoEnd(text) ? { value: Number.POSITIVE_INFINITY } : readLifetime(text),
);

export const snapshotExtensionOption = defineOption<number | { readonly more: number }>({
  summary: 'How long it is kept from now on, or never; +2d adds to its present end',
  example: 'for:+2d',
  takes: 'words',
  read(text) {
    if (!text.startsWith('+')) return keptLonger.read(text);
    const added = minutesOrMonths(readLifetime).read(text.slice(1).trim());
    return 'value' in added ? { value: { more: added.value } } : added;
  },
  meanings(text) {
    const sign = text.startsWith('+') ? '+' : '';
    return keptLonger.meanings(text.slice(sign.length)).map(({ label, value }) => ({ label, value: sign + value }));
  },
});
