import type { Backup, Guest, Node } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { GuestType } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { dateTime } from '../../../src/core/text/format.ts';
import { isGood, newestGood, takesBackups } from '../backups.ts';
import { emptiedNodes } from '../emptied-nodes.ts';
import { attempt } from '../guests.ts';
import { askedMoment } from '../moment.ts';
import { perNode } from '../per-node.ts';
import type { Restored } from './intent.ts';

/** Which backup somebody means with `from:`, among those that a node can read. */

const KINDS = { lxc: /vzdump-lxc-|:backup\/ct\//, qemu: /vzdump-qemu-|:backup\/vm\// } as const;

/** The same number may have been a VM's before it was a container's. */
export const isOf = (type: GuestType, { volid }: Backup): boolean => KINDS[type].test(volid);

/**
 * Where a copy is made when nobody says: beside the guest, but where that node is emptied or has no backup of it, on
 * one that has. Backups on a local storage stay behind when a guest moves.
 */
export async function nodeWithBackup(guest: Guest, nodes: readonly Node[], context: PlanContext): Promise<string> {
  const { reader } = context;
  const emptied = await emptiedNodes(context);
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  if (!up.includes(guest.node)) return guest.node;
  const holds = async (list: () => Promise<readonly Backup[]>) => {
    const found = await attempt(list);
    return 'value' in found && found.value.some((backup) => backup.vmid === guest.vmid && isOf(guest.type, backup));
  };
  if (!emptied.has(guest.node) && (await holds(() => reader.backups(guest)))) return guest.node;
  const others = up.filter((name) => name !== guest.node && !emptied.has(name));
  const places = [...(await perNode(others, (node) => reader.storages(node)))].flatMap(([node, storages]) =>
    storages.filter((one) => one.active && takesBackups(one)).map(({ id, shared }) => ({ node, id, shared })),
  );
  // A shared storage shows the same to every node.
  const same = Map.groupBy(places, ({ node, id, shared }) => (shared ? id : `${node}/${id}`));
  const asked = [...same.values()].map(([first]) => first!);
  const found = await fewAtOnce(asked, ({ node, id }) => holds(() => reader.storedBackups(node, id)));
  return asked[found.indexOf(true)]?.node ?? guest.node;
}

const MINUTE = 60;
const DAY = 86_400;

export async function pickBackup(
  guest: Guest,
  node: string,
  wanted: string | undefined,
  what: string,
  context: PlanContext<Restored>,
): Promise<Backup> {
  const all = await context.reader.backups({ vmid: guest.vmid, node });
  const mine = all.filter((backup) => isOf(guest.type, backup));
  if (wanted?.includes(':backup/')) return named(wanted, guest, node, all, what, context);
  if (mine.length === 0) return none(guest, node, what);
  // What was approved stays, though there may be a newer one by now.
  const before = mine.find(({ volid }) => volid === context.previous?.intent.backup);
  if (before) return before;
  if (wanted === undefined || wanted === 'latest') {
    return (
      newestGood(mine) ??
      fail('conflict', {
        what,
        why: 'All its backups are damaged: their verification failed',
        next: `if one must do, name it: from:${mine[0]!.volid}`,
      })
    );
  }
  const until = lastSecond(wanted, what, context);
  return newestGood(mine.filter(({ at }) => at >= until.from && at <= until.to)) ?? notThen(mine, what, context);
}

/** A day means its last backup; a time means the guest as it was then, so the last backup begun by that minute. */
function lastSecond(wanted: string, what: string, context: PlanContext) {
  const at = askedMoment('from', wanted, what, context) / 1000;
  const isDay = dateTime(at * 1000, context.zone).endsWith(' 00:00:00') && !/\d:\d\d|midnight|[ap]\.?m\b/i.test(wanted);
  return isDay ? { from: at, to: at + DAY - 1 } : { from: 0, to: at + MINUTE - 1 };
}

function named(
  volid: string,
  guest: Guest,
  node: string,
  all: readonly Backup[],
  what: string,
  context: PlanContext,
): Backup {
  const found = all.find((backup) => backup.volid === volid);
  if (!found) {
    return fail('not-found', {
      what,
      why: `${node} has no backup ${volid} of ${guestLabel(guest)}`,
      next: `see which there are: ${context.root}backup list vmid:${guest.vmid}`,
    });
  }
  if (isOf(guest.type, found)) return found;
  const [is, isNot] = guest.type === 'lxc' ? ['VM', 'container'] : ['container', 'VM'];
  return fail('bad-input', {
    what,
    why: `${volid} is the backup of a ${is} that had the number ${guest.vmid} before, not of this ${isNot}`,
    next: `leave from: out, or see which there are: ${context.root}backup list vmid:${guest.vmid}`,
  });
}

function none(guest: Guest, node: string, what: string): never {
  return fail('not-found', {
    what,
    why: `${node} has no backup of ${guestLabel(guest)} that the bot may read`,
    next: `see where there are any: {root}backup list vmid:${guest.vmid}; those on a storage of another node need node:`,
  });
}

const SHOWN = 3;

function notThen(all: readonly Backup[], what: string, { zone }: PlanContext): never {
  const times = all
    .filter(isGood)
    .slice(0, SHOWN)
    .map(({ at }) => `"${dateTime(at * 1000, zone).slice(0, 16)}"`);
  return fail('not-found', {
    what,
    why: 'There is no backup of that time',
    next: `choose one of the newest: from:${times.join(', from:')}`,
  });
}
