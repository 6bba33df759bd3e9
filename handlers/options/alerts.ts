import { closest } from 'fastest-levenshtein';
import { NEWS_KINDS } from '../../src/core/alerts/news.ts';
import { DAY, MINUTE } from '../../src/core/basics/time-units.ts';
import { checkTimeText, defineOption, durationReader, patternReader, quoteTyped } from './define.ts';

export const MAX_SNOOZE = 14 * DAY;
export const MAX_SILENCE = 366 * DAY;

export const alertIdOption = defineOption<string>({
  summary: 'Id of the alert, as its card shows it',
  example: 'id:…',
  completes: 'incident',
  read: (text) => {
    if (/^[a-z0-9]{4,40}$/i.test(text)) return { value: text.toLowerCase() };
    return { problem: `${quoteTyped(text)} is not the id of an alert` };
  },
});

/** The value is in seconds, or means until the next morning. */
export const snoozeForOption = defineOption<number | 'morning'>({
  summary: 'How long: 1h, 30min, 2d, or morning',
  example: 'for:1h',
  takes: 'words',
  read: (text) => {
    if (text.toLowerCase() === 'morning') return { value: 'morning' };
    return durationReader(MINUTE, MAX_SNOOZE)(text);
  },
});

/** The value is in seconds. */
export const silenceForOption = defineOption({
  summary: 'For how long: at most this long, such as 4h or 14d; without it, give a reason',
  example: 'for:4h',
  takes: 'words',
  read: durationReader(MINUTE, MAX_SILENCE),
});

export const silencedStorageOption = defineOption<string>({
  summary: 'Storage, Backup Server or datastore that may be away or full',
  example: 'storage:nas',
  completes: 'storage',
  read: patternReader(/^\w[\w.-]{0,99}(\/\w[\w.-]{0,99})?$/, 'a storage id'),
});

export const silencedJobOption = defineOption<string>({
  summary: 'Id of a backup job, a replication job or a job of a Backup Server',
  example: 'job:…',
  read: patternReader(/^\w[\w.:-]{0,99}$/, 'the id of a job'),
});

/** The value stays as typed, since only the command knows the cluster's zone. */
export const untilTimeOption = defineOption<string>({
  summary: 'Or until when: 18:00, monday, or 2027-01-10 18:00',
  example: 'until:18:00',
  takes: 'words',
  read: (text) => checkTimeText(text, 'future'),
});

/** A kind of incident, as its card and `alert show` name it. */
export const alertKindOption = defineOption<string>({
  summary: 'Kind of alert, for example backup-failed',
  example: 'kind:backup-failed',
  read: (text) => {
    const word = text.toLowerCase().replaceAll(' ', '-');
    if (NEWS_KINDS.some((name) => name === word)) return { value: word };
    // `backup` is no kind, and begins five: a guess would silence one of them only.
    const alike = NEWS_KINDS.filter((name) => name.split('-').includes(word.replace(/s$/, '')));
    const problem = `${quoteTyped(text)} is not a kind of alert`;
    if (alike.length > 1) return { problem: `${problem}; there are ${alike.join(', ')}` };
    return { problem: `${problem}; the nearest is ${alike[0] ?? closest(word, NEWS_KINDS)}` };
  },
});

export const silenceIdOption = defineOption<string>({
  summary: 'Id of the silence, as alert list shows it',
  example: 'id:…',
  read: (text) => {
    if (/^s[a-z0-9]{4,12}$/i.test(text)) return { value: text.toLowerCase() };
    return { problem: `${quoteTyped(text)} is not the id of a silence` };
  },
});
