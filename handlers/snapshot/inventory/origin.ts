import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { RUN_MARKER_PATTERN } from '../../../src/core/plans/placeholders.ts';
import { endOfSnapshot } from '../../../src/core/pve/snapshot-end.ts';
import { fullDateText } from '../../cards/full-date.ts';
import { snapshotMadeBy } from '../../guest/snapshots.ts';
import { scheduledClassOf } from '../schedule/retention.ts';

/** Whoever approves a deletion must see whose way back it is, and how long they wanted it. */
export async function snapshotOriginFact(guest: Guest, snapshot: Snapshot, context: PlanContext): Promise<Fact> {
  const end = endOfSnapshot(snapshot);
  const until = end === undefined ? '' : `, to be kept until ${fullDateText(end, context.zone)}`;
  const value = `taken by ${await nameTaker(guest, snapshot, context)}${until}`;
  return { label: `Snapshot ${snapshot.name}`, value, stands: 'in-summary' };
}

async function nameTaker(guest: Guest, snapshot: Snapshot, context: PlanContext): Promise<string> {
  const maker = snapshotMadeBy(snapshot);
  if (maker === 'hand') return `${(await findTaskUser(guest, snapshot, context)) ?? 'somebody'} in Proxmox`;
  if (maker !== 'bascule') return 'a schedule on the node';
  if (scheduledClassOf(snapshot)) return 'Bascule’s schedule';
  const run = RUN_MARKER_PATTERN.exec(snapshot.description)?.[0].replace('bascule:', '') ?? '';
  const id = await context.kept.requesterOf?.(run);
  if (id === undefined) return 'somebody with Bascule';
  return (await context.findPerson(id))?.name ?? id;
}

/** A snapshot's task names no snapshot, so it counts only if no other user took one within that minute. */
async function findTaskUser({ node, vmid }: Guest, { at }: Snapshot, { everything }: PlanContext) {
  if (at === 0) return undefined;
  const found = await unlessFailed(() => everything.tasks(node, { vmid, since: at - MINUTE, until: at + 1 }));
  const users = new Set(found?.tasks.filter(({ type }) => /^(vz|qm)snapshot$/.test(type)).map(({ user }) => user));
  return users.size === 1 ? [...users][0] : undefined;
}
