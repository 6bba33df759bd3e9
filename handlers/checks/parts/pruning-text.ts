import type { Fact } from '../../../src/core/card.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Backup, Guest } from '../../../src/core/cluster.ts';
import { keepText } from '../../../src/core/pve/retention.ts';
import { count, dateWithYear, size } from '../../../src/core/text/format.ts';
import type { Pruning, Rule } from '../../backup/parts/lost-backups.ts';
import { comesBack } from '../../parts/used-numbers.ts';

/** How people read which backups go. Somebody may need just one of them, so each is named with its day and size. */

/** Slack cuts a line after so many characters. A list that does not fit into the danger goes into the facts below it. */
const LONGEST_LINE = 600;
const HOW_TO_KEEP = 'To keep one, protect it in Proxmox first.';

export const lostOf = ({ first, later }: Pruning): readonly Backup[] => [...first, ...later];

export const ruleText = ({ job, keep }: Rule): string => `job ${job} (keeps ${keepText(keep)})`;

export function lossText(
  losses: readonly Pruning[],
  context: CheckContext,
): { readonly says: string; readonly facts: readonly Fact[] } {
  const all = losses.flatMap(lostOf);
  const lines = losses.map((loss) => {
    const which = `${count(lostOf(loss).length, 'backup')} of ${ownerText(loss.guest, context)} on ${loss.storage}`;
    return `Backup ${loss.rules.map(ruleText).join(' with ')} DELETES ${which}. ${listText(loss, context)}`;
  });
  const whole = [...lines, HOW_TO_KEEP].join(' ');
  if (whole.length <= LONGEST_LINE) return { says: whole, facts: [] };
  const jobs = [...new Set(losses.flatMap(({ rules }) => rules.map(ruleText)))].join(' with ');
  const owners = new Map(losses.map(({ guest }) => [guest.vmid, guest]));
  const whose = owners.size === 1 ? ownerText(losses[0]!.guest, context) : count(owners.size, 'guest');
  const atOnce = losses.reduce((sum, { first }) => sum + first.length, 0);
  const oldest = dateWithYear(all.reduce((least, { at }) => Math.min(least, at), Infinity) * 1000, context.zone);
  return {
    says: `Backup ${jobs} DELETES ${count(all.length, 'backup')} of ${whose}, ${atOnce} of them with its next run. The oldest is of ${oldest}. ${HOW_TO_KEEP}`,
    facts: losses.map((loss) => ({
      label: `Deleted of ${ownerText(loss.guest, context)}`,
      value: listText(loss, context),
    })),
  };
}

export function listText({ first, later }: Pruning, { zone }: CheckContext): string {
  const days = (backups: readonly Backup[]) =>
    backups.map((backup) => `${dateWithYear(backup.at * 1000, zone)} (${size(backup.size)})`).join(', ');
  return [
    ...(first.length > 0 ? [`With its next run: ${days(first)}.`] : []),
    ...(later.length > 0 ? [`Over the following runs: ${days(later)}.`] : []),
  ].join(' ');
}

/** Backups under the number of a new guest are those of an earlier one, unless it is made from one of them. */
export function ownerText(guest: Guest, { changes, label }: CheckContext): string {
  const isHeir = changes.some((change) => change.kind === 'create' && change.vmid === guest.vmid && !comesBack(change));
  return isHeir ? `the earlier guest ${guest.vmid}` : label(guest);
}
