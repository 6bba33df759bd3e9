import type { Card, Fact } from '../../src/core/card.ts';
import type { Guest, GuestDetail, Snapshot, Snapshots } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { bindMounts } from '../../src/core/pve/bind-mounts.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { count, dateTime, size, span } from '../../src/core/text/format.ts';
import { attempt } from '../parts/guests.ts';
import { guest } from '../parts/options.ts';
import { outsideOf } from '../parts/outside.ts';
import { quoted } from '../parts/paths.ts';
import { CLASSES, type Keep, keepOf, keptUntil, scheduledAs } from '../parts/snapshot-retention.ts';
import { ageOf, groundOf, madeBy, remark } from '../parts/snapshots.ts';
import {
  type Hidden,
  held,
  heldByAll,
  hiddenOf,
  hiddenText,
  kindText,
  namesOf,
  newerThan,
  OMITS_BLANKS,
  type OnNode,
  onNode,
} from './parts/zfs.ts';

export const snapshotList = defineCommand({
  name: 'snapshot list',
  summary: 'Snapshots of a guest: age, who made them, how long they are kept, which a rollback can use',
  examples: ['snapshot list 103'],
  options: { vmid: guest },
  positional: ['vmid'],
  action: 'snapshot.list',
  aliases: ['pct listsnapshot {vmid}', 'qm listsnapshot {vmid}'],
  risk: 'read',
  answer: ({ vmid }, context) => answer(vmid, context),
});

const LACKING =
  'With SSH access to the node, this also lists snapshots that Proxmox hides, and the space each one uses';

/** Everything that is known of one guest's snapshots. */
interface Look {
  readonly list: Snapshots;
  readonly node: OnNode;
  readonly keep: Keep | undefined;
  readonly zfs: boolean | 'unknown';
}

async function answer(wanted: string, context: ReadContext): Promise<Card> {
  const { reader, root, defaults, nodes } = context;
  const found = await reader.findGuest(wanted);
  const [list, node, detail] = await Promise.all([
    reader.snapshots(found),
    onNode(nodes, found),
    attempt(() => reader.guestDetail(found)),
  ]);
  const zfs = 'value' in detail ? (await groundOf(detail.value, context)).zfs : 'unknown';
  const look: Look = { list, node, keep: keepOf(found, defaults.snapshots), zfs };
  const hidden = node.kind === 'seen' ? hiddenOf(node.zfs) : [];
  const label = guestLabel(found);
  const outside = 'value' in detail ? outsideOf(detail.value, 'snapshot') : [];
  const footer = nodes.has(found.node) ? {} : { footer: LACKING };
  if (list.all.length + hidden.length === 0) {
    return {
      title: node.kind === 'failed' ? `No snapshots in Proxmox, others unknown: ${label}` : `No snapshots: ${label}`,
      tone: 'plain',
      lines: [...outside, nextWithoutAny(found, 'value' in detail ? detail.value : undefined, root)],
      facts: [...schedule(look), ...unread(node)],
      ...footer,
    };
  }
  const halves = list.all.filter((each) => !each.usable).length;
  return {
    title: titleOf(label, list, hidden, halves),
    tone: halves > 0 ? 'warning' : 'plain',
    ...(outside.length > 0 ? { lines: outside } : {}),
    facts: [
      ...(list.base ? [{ label: 'Based on', value: list.base }] : []),
      ...reach(look),
      ...schedule(look),
      ...together(node),
      ...(hidden.length > 0 ? [{ label: 'Hidden from Proxmox', value: hiddenText(hidden) }] : []),
      ...unread(node),
    ],
    table: tableOf(look, hidden, context),
    ...footer,
  };
}

/** Proxmox takes no snapshot of a container that has a folder of the node as a mount point. */
function nextWithoutAny({ vmid }: Guest, detail: GuestDetail | undefined, root: string): string {
  const mount = detail && bindMounts(detail).find(({ key }) => key.startsWith('mp'));
  if (!mount) return `Next: ${root}snapshot create vmid:${vmid} snapshot:before-upgrade`;
  return `Next, for the snapshots that its node may have of them: ${root}file versions vmid:${vmid} path:${quoted(mount.mountpoint)}`;
}

function titleOf(label: string, { all }: Snapshots, hidden: readonly Hidden[], halves: number): string {
  const counts = [
    count(all.length, 'snapshot'),
    ...(hidden.length > 0 ? [`${hidden.length} hidden`] : []),
    ...(halves > 0 ? [`${halves} NOT USABLE`] : []),
  ];
  return `${counts.join(', ')}: ${label}`;
}

function reach({ list: { all }, zfs, node }: Look): readonly Fact[] {
  const newest = all.at(-1)?.name;
  if (newest === undefined) return [];
  const says = (value: string): readonly Fact[] => [{ label: 'Rollback', value }];
  if (zfs === 'unknown') return says(`if its disks are on ZFS, only to ${newest}`);
  if (!zfs) return says('to any of them');
  const way = node.kind === 'seen' ? blockedBy(node, newest) : '';
  // Scheduled ones are deleted for it.
  const oldest = (all.findLast((each) => !scheduledAs(each)) ?? all[0]!).name;
  return says(`only to ${oldest}${oldest === newest ? '' : ' or a newer one'}: its disks are on ZFS${way}`);
}

function blockedBy({ zfs }: Extract<OnNode, { readonly kind: 'seen' }>, newest: string): string {
  const { blocking } = newerThan(zfs, newest);
  return blocking.length > 0 ? `; NOT possible now: newer ones were made with zfs (${namesOf(blocking)})` : '';
}

/** `hourly 1 d 12 h, daily 5 d` */
function schedule({ keep }: Look): readonly Fact[] {
  if (!keep) return [];
  const kept = CLASSES.flatMap((kind) => (keep[kind] === undefined ? [] : [`${kind} ${span(keep[kind])}`]));
  return [{ label: 'Schedule keeps', value: kept.join(', ') }];
}

function unread(node: OnNode): readonly Fact[] {
  const label = 'On the node';
  if (node.kind === 'failed') return [{ label, value: `cannot be read: ${node.why}` }];
  return node.kind === 'seen' && node.zfs.omitsBlanks ? [{ label, value: OMITS_BLANKS }] : [];
}

function together(node: OnNode): readonly Fact[] {
  const bytes = node.kind === 'seen' ? heldByAll(node.zfs) : undefined;
  if (bytes === undefined) return [];
  return [{ label: 'All together', value: `${size(bytes)}. Beside each is what deleting it alone frees` }];
}

/** Newest first, what Proxmox hides among what it shows. */
function tableOf({ list, node, keep }: Look, hidden: readonly Hidden[], context: ReadContext): Card['table'] {
  const zfs = node.kind === 'seen' ? node.zfs : undefined;
  const kept = list.all.some((each) => scheduledAs(each));
  const shown = list.all.map((each, index) => ({
    // One without a time stands where Proxmox lists it.
    at: Math.max(...list.all.slice(0, index + 1).map(({ at }) => at)),
    row: [
      each.name,
      ageOf(each, context),
      makerOf(each),
      ...(kept ? [keptText(each, keep, context.zone)] : []),
      ...(zfs ? [size(held(zfs, each.name))] : []),
      note(each),
    ],
  }));
  const others = hidden.map((each) => ({
    at: each.taken,
    row: [
      each.name,
      `${span(context.clock.now() / 1000 - each.taken)} old`,
      kindText(each.kind),
      ...(kept ? [''] : []),
      ...(zfs ? [size(each.used)] : []),
      `HIDDEN; ${each.roles.join(', ')}`,
    ],
  }));
  return {
    columns: ['Name', 'Age', 'Made by', ...(kept ? ['Kept until'] : []), ...(zfs ? ['Space'] : []), 'Note'],
    rows: [...others.toReversed(), ...shown]
      .sort((a, b) => a.at - b.at)
      .toReversed()
      .map(({ row }) => row),
  };
}

function makerOf(snapshot: Snapshot): string {
  const kind = scheduledAs(snapshot);
  return kind ? `schedule, ${kind}` : madeBy(snapshot);
}

function keptText(snapshot: Snapshot, keep: Keep | undefined, zone: string): string {
  if (!scheduledAs(snapshot)) return '';
  const until = keptUntil(snapshot, keep);
  return until === undefined ? 'no rule keeps it' : dateTime(until * 1000, zone).slice(0, 16);
}

function note(snapshot: Snapshot): string {
  return [
    ...(snapshot.usable ? [] : ['NOT USABLE: incomplete']),
    ...(snapshot.memory ? ['with memory'] : []),
    ...(remark(snapshot) && !scheduledAs(snapshot) ? [remark(snapshot)] : []),
  ].join('; ');
}
