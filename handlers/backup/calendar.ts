import { calendarPicture, type GuestNights, lastNights } from '../../src/core/backup-calendar.ts';
import { nightOf, withResults } from '../../src/core/backup-nights.ts';
import type { Backup, BackupJob } from '../../src/core/backups.ts';
import type { Offer } from '../../src/core/card.ts';
import { defineCommand } from '../../src/core/command.ts';
import { giveWay } from '../../src/core/give-way.ts';
import type { Guest } from '../../src/core/guests.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { count } from '../../src/core/text/format.ts';
import { isGood } from '../parts/backups.ts';
import { readOutside } from '../parts/outside.ts';
import { seeBackups } from '../parts/privileges.ts';
import { LACKING, lookAt } from './parts/all-backups.ts';

export const backupCalendar = defineCommand({
  name: 'backup calendar',
  summary: 'How the backups of every guest went in the last 30 nights, as a picture',
  examples: ['backup calendar'],
  options: {},
  action: 'backup.calendar',
  privileges: seeBackups,
  risk: 'read',
  everyCluster: true,
  async answer(_, context) {
    const { alerts, reader, root, zone } = context;
    const [all, look, seen] = await Promise.all([reader.guests(), lookAt(context), alerts.backupNights(reader.name)]);
    if (all.length === 0) return { title: `No guest that you may see: cluster ${reader.name}`, tone: 'plain' };
    // Archives also tell of nights before the bot was there.
    const nights = withResults(seen, archived(look.backups, zone));
    // With thousands of guests each half takes long enough to hold up other commands.
    await giveWay();
    const { last, guests } = lastNights(nights, all);
    const { says, tone } = lastNight(guests);
    const outside = await readOutside(all, 'backup', reader);
    return {
      title: `${says}: cluster ${reader.name}`,
      tone,
      lines: [...(look.blind ? [LACKING] : []), ...outside, ...(tone === 'good' ? [] : [`Next: ${root}backup list`])],
      picture: calendarPicture({ last, guests }),
      offers: offersFor(guests, uncovered(all, look.jobs)).filter(({ command }) => context.mayRun(command)),
    };
  },
});

const QUARTER = 900_000;

/** Thousands of guests have their backups at the same few times. */
function archived(backups: readonly Backup[], zone: string) {
  const nights = new Map<number, string>();
  return backups.filter(isGood).map(({ vmid, at }) => {
    const quarter = Math.floor((at * 1000) / QUARTER);
    const night = nights.get(quarter) ?? nightOf(quarter * QUARTER, zone);
    nights.set(quarter, night);
    return { vmid, night, result: 'f' as const };
  });
}

/** Undefined jobs: nobody may see them, so nobody knows. */
const uncovered = (guests: readonly Guest[], jobs: readonly BackupJob[] | undefined): readonly Guest[] =>
  jobs ? guests.filter((guest) => !jobs.some((job) => job.enabled && covers(job, guest))) : [];

const BUTTONS = 3;

/** What failed last night once more; and a job for who has none, without which nothing gets better by itself. */
function offersFor(guests: readonly GuestNights[], jobless: readonly Guest[]): readonly Offer[] {
  const failed = guests.filter(({ nights }) => nights.endsWith('x')).slice(0, BUTTONS);
  const all = jobless.length === 1 ? `${jobless[0]!.vmid}` : `all ${jobless.length}`;
  return [
    ...failed.map(({ vmid }) => ({
      label: `Retry ${vmid}`,
      style: 'primary' as const,
      command: 'backup run',
      options: { vmid: `${vmid}` },
    })),
    ...(jobless.length > 0 ? [{ label: `Add ${all} to a backup job`, command: 'backup cover', options: {} }] : []),
  ];
}

const NAMED = 2;

/** The worst of it. */
function lastNight(guests: readonly GuestNights[]): {
  readonly says: string;
  readonly tone: 'warning' | 'plain' | 'good';
} {
  const those = (night: string) => guests.filter(({ nights }) => nights.endsWith(night));
  const whom = (some: readonly GuestNights[]) =>
    some.length > NAMED
      ? `${some.length} of ${count(guests.length, 'guest')}`
      : some.map(({ name }) => name).join(', ');
  const [failed, none, unknown] = ['x', '-', ' '].map(those) as [GuestNights[], GuestNights[], GuestNights[]];
  if (failed.length > 0) return { says: `Backup FAILED last night, ${whom(failed)}`, tone: 'warning' };
  if (none.length > 0) return { says: `NO backup last night, ${whom(none)}`, tone: 'warning' };
  if (unknown.length > 0) return { says: `Last night’s backup is not known yet for ${whom(unknown)}`, tone: 'plain' };
  return { says: `Backups OK last night, ${count(guests.length, 'guest')}`, tone: 'good' };
}
