import type { Card, Fact } from '../../src/core/card.ts';
import type { Backup, BackupJob, ClusterReader, Guest, GuestDetail } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { perObject } from '../../src/core/per-object.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { fewAtOnce, inSlices } from '../../src/core/slices.ts';
import { count, dateTime, sentence, size, span } from '../../src/core/text/format.ts';
import { disksNotBackedUp, isFirstDue, isGood, newestGood, notBackedUp, tooOld } from '../parts/backups.ts';
import { attempt, findOrGone } from '../parts/guests.ts';
import { guest, optional } from '../parts/options.ts';
import { outsideOf, outsideOfAll } from '../parts/outside.ts';
import { seeBackups } from '../parts/privileges.ts';
import { LACKING, type Look, lookAt } from './parts/all-backups.ts';

export const backupList = defineCommand({
  name: 'backup list',
  summary: 'The last successful backup of every guest, and guests without a backup job',
  examples: ['backup list', 'backup list 103'],
  options: { vmid: optional(guest, 'All backups of this guest') },
  positional: ['vmid'],
  action: 'backup.list',
  privileges: seeBackups,
  risk: 'read',
  everyCluster: true,
  async answer({ vmid }, context) {
    if (vmid === undefined) return everyGuest(await lookAt(context), context);
    const { guest, gone } = await findOrGone(context, vmid);
    return (gone ? goneGuest : oneGuest)(guest, await lookAt(context), context);
  },
});

interface Row {
  readonly guest: Guest;
  readonly last: Backup | undefined;
  readonly job: string;
  readonly overdue: boolean;
  readonly uncovered: boolean;
  /** It has no backup, and none was due since it was made. */
  readonly isNew: boolean;
}

const byGuest = perObject((backups: readonly Backup[]) => Map.groupBy(backups, ({ vmid }) => vmid));

function rowOf(guest: Guest, { backups, jobs }: Look, now: number, isNew: boolean): Row {
  const last = newestGood(byGuest(backups).get(guest.vmid) ?? []);
  const mine = jobs?.filter((job) => covers(job, guest)) ?? [];
  return {
    guest,
    last,
    job: jobs ? jobText(mine) : 'unknown',
    overdue: last ? now - last.at > tooOld(mine) : !isNew,
    isNew,
    uncovered: jobs !== undefined && !mine.some((job) => job.enabled),
  };
}

/** Each costs a question. Of more guests without a backup, those with the highest numbers are likely the new ones. */
const MOST_ASKED = 30;

/** The numbers of those whose first backup was not due yet. Where the node does not tell, a guest is not new. */
async function newAmong(guests: readonly Guest[], look: Look, context: ReadContext): Promise<ReadonlySet<number>> {
  if (look.blind) return new Set();
  const now = context.clock.now() / 1000;
  const without = guests.filter(({ vmid, status }) => status !== 'unknown' && !byGuest(look.backups).has(vmid));
  const found = await fewAtOnce(without.slice(-MOST_ASKED), async (guest) => {
    const jobs = look.jobs?.filter((job) => covers(job, guest)) ?? [];
    const made = await attempt(() => context.reader.madeAt(guest, now - tooOld(jobs)));
    const isNew = 'value' in made && made.value !== undefined && !isFirstDue(made.value, jobs, now, context.zone);
    return isNew ? [guest.vmid] : [];
  });
  return new Set(found.flat());
}

function jobText(jobs: readonly BackupJob[]): string {
  if (jobs.length === 0) return 'NO backup job';
  const enabled = jobs.filter((job) => job.enabled);
  return enabled.length > 0
    ? enabled.map((job) => job.id).join(', ')
    : `ONLY DISABLED: ${jobs.map((job) => job.id).join(', ')}`;
}

const NOT_DUE = 'new, no backup due yet';

const SHOWN = 5;
const named = (rows: readonly Row[]): string =>
  [
    ...rows.slice(0, SHOWN).map(({ guest }) => `${guest.vmid} ${guest.name}`),
    ...(rows.length > SHOWN ? [`${rows.length - SHOWN} more`] : []),
  ].join(', ');

async function everyGuest(look: Look, context: ReadContext): Promise<Card> {
  const { reader, clock, root } = context;
  const now = clock.now() / 1000;
  const guests = await reader.guests();
  const [configured, fresh] = await Promise.all([
    fewAtOnce(guests, (guest) => configurationOf(guest, reader)),
    newAmong(guests, look, context),
  ]);
  const details = configured.flatMap((one) => one ?? []);
  const lacking = new Map(details.map((detail) => [detail.vmid, notBackedUp(detail.volumes)]));
  const rows = (
    await inSlices(guests, (some) => some.map((guest) => rowOf(guest, look, now, fresh.has(guest.vmid))))
  ).sort((a, b) => Number(b.overdue) - Number(a.overdue) || (a.last?.at ?? 0) - (b.last?.at ?? 0));
  if (rows.length === 0) return { title: `No guest that you may see: cluster ${reader.name}`, tone: 'plain' };
  const uncovered = rows.filter((row) => row.uncovered);
  const none = rows.filter(({ last, overdue }) => !last && overdue);
  const late = rows.filter(({ last, overdue }) => last && overdue);
  const first = rows.find(({ overdue }) => overdue);
  const isBad = uncovered.length + none.length + late.length + look.unread.length > 0;
  return {
    title: `${titleOf(rows, look)}: cluster ${reader.name}`,
    tone: isBad ? 'warning' : 'good',
    lines: look.blind
      ? [LACKING]
      : [
          ...(none.length > 0 ? [`No backup found: ${named(none)}`] : []),
          ...(late.length > 0 ? [`Last successful backup too old: ${named(late)}`] : []),
          ...outsideOfAll(details, 'backup'),
          ...(first ? [`Next: ${runOf(first.guest, look, root)}`] : []),
        ],
    facts: unreadFacts(look),
    table: {
      columns: ['Guest', 'Last successful', 'Note', 'Storage', 'Size', 'Job'],
      rows: rows.map(({ guest, last, job, overdue, isNew }) => [
        `${guest.vmid} ${guest.name}`,
        last ? `${span(now - last.at)} ago` : look.blind ? 'unknown' : 'none found',
        [
          ...(overdue && !look.blind ? ['OVERDUE'] : []),
          ...(isNew ? [NOT_DUE] : []),
          ...(last?.protected ? ['protected'] : []),
          ...(lacking.get(guest.vmid) ?? []).map((disk) => `without ${disk}`),
        ].join(', '),
        last?.storage ?? '',
        last ? size(last.size) : '',
        job,
      ]),
    },
  };
}

/** It says which disks no backup holds. There is none where its node does not answer. */
async function configurationOf(guest: Guest, reader: ClusterReader): Promise<GuestDetail | undefined> {
  if (guest.status === 'unknown') return undefined;
  const detail = await attempt(() => reader.guestConfigured(guest));
  return 'value' in detail ? detail.value : undefined;
}

/** The worst of it; without a job, nothing will get better by itself. */
function titleOf(rows: readonly Row[], { blind, unread }: Look): string {
  const uncovered = rows.filter((row) => row.uncovered).length;
  const overdue = rows.filter((row) => row.overdue).length;
  const of = `of ${count(rows.length, 'guest')}`;
  if (uncovered > 0) return `${uncovered} ${of} ${uncovered === 1 ? 'has' : 'have'} NO backup job`;
  if (blind) return 'Backups cannot be read';
  if (overdue > 0) return `Backup OVERDUE for ${overdue} ${of}`;
  if (unread.length > 0) return `Backups OK, but ${count(unread.length, 'storage')} could not be read`;
  const fresh = rows.filter(({ isNew }) => isNew).length;
  if (fresh > 0) return `No backup is overdue, ${fresh} ${of} ${fresh === 1 ? 'is' : 'are'} new`;
  return `Backups OK, ${count(rows.length, 'guest')}`;
}

const backupsOf = ({ vmid }: Guest, { backups }: Look): readonly Backup[] =>
  backups.filter((backup) => backup.vmid === vmid).toSorted((a, b) => b.at - a.at);

/** One that was destroyed: what is left of it, and how to get it back. */
function goneGuest(guest: Guest, look: Look, context: ReadContext): Card {
  const mine = backupsOf(guest, look);
  return {
    title: `${count(mine.length, 'backup')} of ${guestLabel(guest)}, which this cluster no longer has`,
    tone: 'plain',
    lines: [`Next, to restore it: ${context.root}${guest.type === 'lxc' ? 'ct' : 'vm'} restore vmid:${guest.vmid}`],
    facts: unreadFacts(look),
    table: tableOf(mine, context),
  };
}

async function oneGuest(guest: Guest, look: Look, context: ReadContext): Promise<Card> {
  const { clock, root } = context;
  const now = clock.now() / 1000;
  const mine = backupsOf(guest, look);
  const [detail, fresh] = await Promise.all([configurationOf(guest, context.reader), newAmong([guest], look, context)]);
  const row = rowOf(guest, look, now, fresh.has(guest.vmid));
  const { last, job, overdue, uncovered } = row;
  const lacking = detail ? disksNotBackedUp(detail) : [];
  const next = overdue || uncovered ? [`Next: ${runOf(guest, look, root)}`] : [];
  const state = look.blind ? 'Backups cannot be read' : stateOf(row, mine.length);
  return {
    title: `${state}: ${guestLabel(guest)}`,
    tone: overdue || uncovered || look.unread.length > 0 ? 'warning' : 'good',
    lines: [...(detail ? outsideOf(detail, 'backup') : []), ...(look.blind ? [LACKING] : next)],
    facts: [
      ...(last ? [{ label: 'Last successful', value: `${span(now - last.at)} ago on ${last.storage}` }] : []),
      { label: 'Job', value: job },
      ...(lacking.length > 0 ? [{ label: 'NOT backed up', value: lacking.join(', ') }] : []),
      ...unreadFacts(look),
    ],
    ...(mine.length === 0 ? {} : { table: tableOf(mine, context) }),
  };
}

function stateOf({ isNew, overdue }: Row, backups: number): string {
  if (backups === 0) return isNew ? sentence(NOT_DUE) : 'NO backup found';
  return `${count(backups, 'backup')}${overdue ? ', the last successful one is too old' : ''}`;
}

const tableOf = (backups: readonly Backup[], { clock, zone }: ReadContext): NonNullable<Card['table']> => ({
  columns: ['When', 'Storage', 'Note', 'Size', 'Age'],
  rows: backups.map((backup) => [
    dateTime(backup.at * 1000, zone).slice(0, 16),
    backup.storage,
    noteOf(backup),
    size(backup.size),
    span(clock.now() / 1000 - backup.at),
  ]),
});

/** Where no job names a storage and there are several, it has to be said. */
function runOf(guest: Guest, { jobs, places }: Look, root: string): string {
  const named = jobs?.some((job) => covers(job, guest) && job.storage !== undefined) ?? true;
  const reached = [...places.values()].filter(({ node, storage }) => storage.shared || node === guest.node);
  const [first] = reached.toSorted((a, b) => Number(b.storage.shared) - Number(a.storage.shared));
  const storage = !named && first && reached.length > 1 ? ` storage:${first.storage.id}` : '';
  return `${root}backup run vmid:${guest.vmid}${storage}`;
}

const noteOf = (backup: Backup): string =>
  [
    ...(isGood(backup) ? [] : ['DAMAGED: its verification failed']),
    ...(backup.verified === 'ok' ? ['verified'] : []),
    ...(backup.protected ? ['protected'] : []),
  ].join(', ');

const unreadFacts = ({ unread }: Look): readonly Fact[] =>
  unread.length > 0 ? [{ label: 'Not read', value: unread.join('; ') }] : [];
