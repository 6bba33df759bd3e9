import type { Fact } from '../../../src/core/card.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Backup, Guest } from '../../../src/core/cluster.ts';
import { keepText } from '../../../src/core/pve/retention.ts';
import { count, dateWithYear, size, timeOfDay } from '../../../src/core/text/format.ts';
import { lostOf, type Pruning, type Rule } from '../../backup/parts/lost-backups.ts';
import { comesBack } from '../../parts/used-numbers.ts';

/** How people read which backups go. Somebody may need just one of them, so each is named with its day and size. */

/** Slack cuts a line after so many characters. A list that does not fit into the danger goes into the facts below it. */
const LONGEST_LINE = 600;
const HOW_TO_KEEP = 'To keep one, protect it in Proxmox first.';

/** A longer list is told in stretches, and goes on in further facts after so many of them. */
const LONGEST_LIST = 10;
const SHORTEST_STRETCH = 4;
const ENTRIES_OF_FACT = 6;

export const ruleText = ({ job, keep }: Rule): string => `job ${job} (keeps ${keepText(keep)})`;

export function lossText(
  losses: readonly Pruning[],
  context: CheckContext,
): { readonly says: string; readonly facts: readonly Fact[] } {
  const all = losses.flatMap(lostOf);
  const lines = losses.map((loss) => `${briefText(loss, context)} ${listText(loss, context)}`);
  const whole = [...lines, HOW_TO_KEEP].join(' ');
  if (whole.length <= LONGEST_LINE) return { says: whole, facts: [] };
  const jobs = [...new Set(losses.flatMap(({ rules }) => rules.map(ruleText)))].join(' with ');
  const owners = new Map(losses.map(({ guest }) => [guest.vmid, guest]));
  const whose = owners.size === 1 ? ownerText(losses[0]!.guest, context) : count(owners.size, 'guest');
  const atOnce = losses.reduce((sum, { first }) => sum + first.length, 0);
  const oldest = dateWithYear(all.reduce((least, { at }) => Math.min(least, at), Infinity) * 1000, context.zone);
  const deletes = losses.every(({ onlyRotates }) => onlyRotates) ? 'in time deletes' : 'DELETES';
  return {
    says: `Backup ${jobs} ${deletes} ${count(all.length, 'backup')} of ${whose}, ${atOnce || 'none'} of them with its next run. The oldest is of ${oldest}. ${HOW_TO_KEEP}`,
    facts: losses.flatMap((loss) => listFacts(`Deleted of ${ownerText(loss.guest, context)}`, loss, context)),
  };
}

/** How many go, without their days. */
export function briefText(loss: Pruning, context: CheckContext): string {
  const which = `${count(lostOf(loss).length, 'backup')} of ${ownerText(loss.guest, context)} on ${loss.storage}`;
  const jobs = `Backup ${loss.rules.map(ruleText).join(' with ')}`;
  return loss.onlyRotates ? `${jobs} in time deletes ${which}, as it does its own.` : `${jobs} DELETES ${which}.`;
}

/** Says when they go, and then which. */
function listsOf({ all, first, later }: Pruning, { zone }: CheckContext) {
  const lists = [
    { when: 'With its next run', backups: first },
    {
      when: first.length > 0 ? 'Over the following runs' : 'Not with its next run, but with later ones',
      backups: later,
    },
  ];
  return lists
    .filter(({ backups }) => backups.length > 0)
    .map(({ when, backups }) => ({ when, entries: entriesOf(backups, all, zone) }));
}

const listText = (loss: Pruning, context: CheckContext): string =>
  listsOf(loss, context)
    .map(({ when, entries }) => `${when}: ${entries.join(', ')}.`)
    .join(' ');

/** As many facts as it takes for none to be cut. */
export function listFacts(label: string, loss: Pruning, context: CheckContext): readonly Fact[] {
  const value = listText(loss, context);
  if (label.length + value.length < LONGEST_LINE) return [{ label, value }];
  return listsOf(loss, context).flatMap(({ when, entries }) => {
    const parts = Map.groupBy(entries, (_, index) => Math.floor(index / ENTRIES_OF_FACT));
    return [...parts.values()].map((some) => ({ label, value: `${when}: ${some.join(', ')}.` }));
  });
}

/** A stretch ends at each backup that is not in the list, so that “all” is exact. */
function entriesOf(backups: readonly Backup[], all: readonly Backup[], zone: string): readonly string[] {
  const day = ({ at }: Backup) => dateWithYear(at * 1000, zone);
  const single = (backup: Backup) => `${day(backup)} (${size(backup.size)})`;
  if (backups.length <= LONGEST_LIST) return backups.map(single);
  const moment = (backup: Backup) => `${day(backup)} ${timeOfDay(backup.at * 1000, zone).slice(0, 5)}`;
  const stretches = Map.groupBy(backups, (backup, index) => all.indexOf(backup) - index);
  return [...stretches.values()].flatMap((some) => {
    if (some.length < SHORTEST_STRETCH) return some.map(single);
    const bytes = some.reduce((sum, backup) => sum + backup.size, 0);
    return [`all ${some.length} from ${moment(some[0]!)} to ${moment(some.at(-1)!)} (${size(bytes)})`];
  });
}

/** Backups under the number of a new guest are those of an earlier one, unless it is made from one of them. */
export function ownerText(guest: Guest, { changes, label }: CheckContext): string {
  const isHeir = changes.some((change) => change.kind === 'create' && change.vmid === guest.vmid && !comesBack(change));
  return isHeir ? `the earlier guest ${guest.vmid}` : label(guest);
}
