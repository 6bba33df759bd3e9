import { isOwnBackup, notesMention } from '../../../src/core/backups/backup-owner.ts';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import { describeBackupRetention } from '../../../src/core/pve/retention.ts';
import {
  countOf,
  formatBytes,
  formatDateWithYear,
  formatTimeOfDay,
  listFirstNames,
} from '../../../src/core/text/format.ts';
import { maskSecrets } from '../../../src/core/text/mask-secrets.ts';
import { truncate } from '../../../src/core/text/untrusted.ts';
import { backupsLostBy, type PruneRule, type Pruning } from '../../backup/losses/lost-backups.ts';
import { restoresOwnVmid } from '../../guest/used-vmids.ts';

/** These texts say which backups are deleted. Somebody may need just one of them, so each is named with its day and size. */

/** Slack cuts a line after so many characters. A list that does not fit into the danger goes into the facts below it. */
const LONGEST_LINE = 600;
const HOW_TO_KEEP = 'To keep one, protect it in Proxmox first.';

/** A longer list is shortened to stretches, "all 12 from … to …", and goes on in further facts after so many entries. */
const LONGEST_LIST = 10;
const SHORTEST_STRETCH = 4;
const ENTRIES_OF_FACT = 6;

export function describePruneRule({ job, keep, onlyPrunes }: PruneRule): string {
  const owner = job ? `${onlyPrunes ? "the Backup Server's job" : 'job'} ${job}` : 'retention of the storage';
  return `${owner} (keeps ${describeBackupRetention(keep)})`;
}

const firstRun = ({ changes }: CheckContext): string =>
  changes.some(({ kind }) => kind === 'back-up') ? 'this run' : 'its next run';

export function describePrunedBackups(
  losses: readonly Pruning[],
  context: CheckContext,
): { readonly says: string; readonly facts: readonly Fact[] } {
  const all = losses.flatMap(backupsLostBy);
  const lines = losses.map((loss) => `${summarizePruning(loss, context)} ${listText(loss, context)}`);
  const whole = [...lines, HOW_TO_KEEP].join(' ');
  if (whole.length <= LONGEST_LINE) return { says: whole, facts: [] };
  const jobs = [
    ...new Set(losses.flatMap(({ rules, ofServer }) => [...rules, ...ofServer].map(describePruneRule))),
  ].join(' with ');
  const owners = [...new Map(losses.map(({ guest }) => [guest.vmid, guest])).values()];
  const [firstLoss] = losses;
  let whose = countOf(owners.length, 'guest');
  if (firstLoss && owners.length === 1) whose = describeBackupOwner(firstLoss.guest, context);
  const atOnce = losses.reduce((sum, { first }) => sum + first.length, 0);
  const oldestAt = all.reduce((least, { at }) => Math.min(least, at), Infinity);
  const oldest = formatDateWithYear(toMs(oldestAt), context.zone);
  const deletes = losses.every(({ onlyRotates }) => onlyRotates) ? 'will eventually delete' : 'will delete';
  return {
    says:
      `Backup ${jobs} ${deletes} ${countOf(all.length, 'backup')} of ${whose}, ${atOnce || 'none'} of them with ${firstRun(context)}. ` +
      `The oldest is from ${oldest}.${describeOtherOwners(all)}${describeOtherNotes(losses, context)} ${HOW_TO_KEEP}`,
    facts: losses.flatMap((loss) =>
      prunedBackupFacts(`Deleted of ${describeBackupOwner(loss.guest, context)}`, loss, context),
    ),
  };
}

/** Says how many backups are deleted, without their days. */
export function summarizePruning(loss: Pruning, context: CheckContext): string {
  const backups = `${countOf(backupsLostBy(loss).length, 'backup')} of ${describeBackupOwner(loss.guest, context)} on ${loss.storage}`;
  const jobs = `Backup ${[...loss.rules, ...loss.ofServer].map(describePruneRule).join(' with ')}`;
  const notes = describeOtherNotes([loss], context);
  if (loss.onlyRotates) return `${jobs} will eventually delete ${backups}, as it does its own.${notes}`;
  return `${jobs} will delete ${backups}.${describeOtherOwners(backupsLostBy(loss))}${notes}`;
}

/** A job prunes by the number alone, so it takes the backups of another cluster's guest too. */
function describeOtherOwners(lost: readonly Backup[]): string {
  const foreign = lost.filter(({ owner }) => owner === 'another-cluster').length;
  const unknown = lost.filter(({ owner }) => owner === 'unknown').length;
  let text = '';
  if (foreign > 0)
    text += ` Of these, ${foreign} ${foreign === 1 ? 'belongs' : 'belong'} to a guest of another cluster.`;
  if (unknown > 0) text += ` Of these, ${unknown} may belong to a guest of another cluster.`;
  return text;
}

/** Only the note tells of an earlier guest or an unknown host. The guests of the bot's other clusters are never named. */
function describeOtherNotes(losses: readonly Pruning[], { sees }: CheckContext): string {
  const notes = losses.flatMap((loss) => {
    const own = sees(loss.guest.vmid) ? backupsLostBy(loss).filter(isOwnBackup) : [];
    return own.flatMap(({ notes }) => (notes?.trim() && !notesMention(notes, loss.guest.name) ? notes : []));
  });
  if (notes.length === 0) return '';
  const quotes = [...new Set(notes)].map((note) => `“${truncate(maskSecrets(note).replace(/\s+/g, ' ').trim(), 40)}”`);
  return ` Going by the notes, ${notes.length} may belong to another guest: ${listFirstNames(quotes, 3)}.`;
}

/** Says when they go, and then which. */
function listsByTime({ all, first, later }: Pruning, context: CheckContext) {
  const whenLater = first.length > 0 ? 'Over the following runs' : 'Not with its next run, but with later ones';
  const lists = [
    { when: `With ${firstRun(context)}`, backups: first },
    { when: whenLater, backups: later },
  ];
  return lists
    .filter(({ backups }) => backups.length > 0)
    .map(({ when, backups }) => ({ when, entries: listEntries(backups, all, context.zone) }));
}

const listText = (loss: Pruning, context: CheckContext): string =>
  listsByTime(loss, context)
    .map(({ when, entries }) => `${when}: ${entries.join(', ')}.`)
    .join(' ');

/** Spreads the list over as many facts as it takes for none to be cut. */
export function prunedBackupFacts(label: string, loss: Pruning, context: CheckContext): readonly Fact[] {
  const value = listText(loss, context);
  if (label.length + value.length < LONGEST_LINE) return [{ label, value }];
  return listsByTime(loss, context).flatMap(({ when, entries }) => {
    const parts = Map.groupBy(entries, (_, index) => Math.floor(index / ENTRIES_OF_FACT));
    return [...parts.values()].map((group) => ({ label, value: `${when}: ${group.join(', ')}.` }));
  });
}

/** A stretch ends at each backup that is not in the list, so that “all” is exact. */
function listEntries(backups: readonly Backup[], all: readonly Backup[], zone: string): readonly string[] {
  const day = ({ at }: Backup) => formatDateWithYear(toMs(at), zone);
  const dayAndMinute = (backup: Backup) => `${day(backup)} ${formatTimeOfDay(toMs(backup.at), zone).slice(0, 5)}`;
  const sharesDay = (one: Backup) =>
    all.some((other) => other.volid !== one.volid && Math.abs(other.at - one.at) < DAY && day(other) === day(one));
  const describeOne = (one: Backup) => `${sharesDay(one) ? dayAndMinute(one) : day(one)} (${formatBytes(one.size)})`;
  if (backups.length <= LONGEST_LIST) return backups.map(describeOne);
  const stretches = Map.groupBy(backups, (backup, index) => all.indexOf(backup) - index);
  return [...stretches.values()].flatMap((group) => {
    const [first, last] = [group[0], group.at(-1)];
    if (!first || !last || group.length < SHORTEST_STRETCH) return group.map(describeOne);
    const bytes = group.reduce((sum, backup) => sum + backup.size, 0);
    return [`all ${group.length} from ${dayAndMinute(first)} to ${dayAndMinute(last)} (${formatBytes(bytes)})`];
  });
}

/** Backups under the number of a new guest are those of an earlier one, unless it is made from one of them. */
export function describeBackupOwner(guest: Guest, { changes, label }: CheckContext): string {
  const inheritsBackups = changes.some(
    (change) => change.kind === 'create' && change.vmid === guest.vmid && !restoresOwnVmid(change),
  );
  return inheritsBackups ? `the earlier guest ${guest.vmid}` : label(guest);
}
