import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { BackupJob, Guest, Storage } from '../../src/core/cluster.ts';
import type { Risk } from '../../src/core/plan.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { storageOf } from '../backup/parts/stores.ts';
import { ANYWHERE, type Home } from '../parts/failover.ts';
import { attempt } from '../parts/guests.ts';
import { perNode } from '../parts/per-node.ts';
import { destinations } from './parts/destinations.ts';
import { type HaChange, homesOf } from './parts/homes.ts';

/** Where a guest goes, or may go when its node fails. */
interface Way {
  readonly guest: Guest;
  readonly nodes: readonly string[];
  readonly isSure: boolean;
}

/** By node; one that does not answer is missing. */
type Storages = ReadonlyMap<string, readonly Storage[]>;

/** A backup job may be bound to a node, and its storage to some. Elsewhere nothing backs the guest up, and nobody is told. */
export const backupsEnd = defineCheck({
  name: 'backups-end',
  kinds: ['move', 'recover', 'ha', 'ha-rule'],
  concerns: (change) => change.kind !== 'ha' || change.how !== 'remove',
  async look(changes, context) {
    const { everything } = context;
    const moves = changes.filter((change) => change.kind === 'move' || change.kind === 'recover');
    const ofHa = changes.filter((change) => change.kind === 'ha' || change.kind === 'ha-rule');
    const [jobs, nodes, moved, ruled] = await Promise.all([
      attempt(() => everything.backupJobs()),
      everything.nodes(),
      Promise.all(moves.map((change) => wayOfMove(change, context))),
      ofHa.length > 0 ? waysOfHa(ofHa, context) : [],
    ]);
    if ('failed' in jobs) {
      const says = `What becomes of the backups is unknown: the backup jobs cannot be read (${jobs.failed}).`;
      return { risks: [{ code: 'backup-jobs-unknown', says }] };
    }
    const enabled = jobs.value.filter((job) => job.enabled);
    const ways = [...moved.flat(), ...ruled].filter(({ guest }) => enabled.some((job) => covers(job, guest)));
    const touched = new Set(ways.flatMap((way) => [way.guest.node, ...way.nodes]));
    const up = nodes.filter(({ name, online }) => online && touched.has(name)).map(({ name }) => name);
    const storages = await perNode(up, (node) => everything.storages(node));
    return { risks: ways.flatMap((way) => riskOf(way, enabled, storages, context)) };
  },
});

async function wayOfMove(change: ChangeOf<'move' | 'recover'>, context: CheckContext): Promise<readonly Way[]> {
  const guest = context.guest(change.vmid);
  if (!guest) return [];
  const nodes = await destinations(guest, change, context);
  return [{ guest, nodes, isSure: nodes.length === 1 }];
}

/** The nodes that HA prefers for a guest from now on, and did not before. */
async function waysOfHa(changes: readonly HaChange[], context: CheckContext): Promise<readonly Way[]> {
  const { everything } = context;
  const [setup, guests, nodes] = await Promise.all([everything.haSetup(), everything.guests(), everything.nodes()]);
  const [before, after] = [homesOf(setup, []), homesOf(setup, changes)];
  const namesIn = (home: Home = ANYWHERE) => (home.nodes.length > 0 ? home.nodes : nodes).map(({ name }) => name);
  const orders = context.changes.filter((change) => change.kind === 'ha');
  const orderFor = (vmid: number) => orders.find((order) => order.vmid === vmid)?.how;
  return guests
    .filter(({ vmid }) => before.has(vmid) || after.has(vmid) || orderFor(vmid) === 'add')
    .filter(({ vmid }) => orderFor(vmid) !== 'remove')
    .map((guest) => {
      const old = orderFor(guest.vmid) === 'add' ? [] : namesIn(before.get(guest.vmid));
      return { guest, nodes: namesIn(after.get(guest.vmid)).filter((name) => !old.includes(name)), isSure: false };
    })
    .filter((way) => way.nodes.length > 0);
}

function riskOf(way: Way, jobs: readonly BackupJob[], storages: Storages, { label }: CheckContext): readonly Risk[] {
  const { guest, isSure } = way;
  const hasStorage = (job: BackupJob, node: string) =>
    storages.get(node)?.some(({ id, active }) => id === storageOf(job) && active) ?? true;
  const workingOn = (node: string) => jobs.filter((job) => covers(job, { ...guest, node }) && hasStorage(job, node));
  const before = workingOn(guest.node);
  const found = way.nodes.flatMap((node) => {
    const after = workingOn(node);
    const ended = before.filter((job) => !after.some((other) => storageOf(other) === storageOf(job)));
    if (ended.length === 0) return [];
    const lack = after.length > 0 ? `NO backup to ${ended.map(storageOf).join(' or ')}` : 'NO backup job';
    return [{ node, text: `${lack}: ${ended.map(reasonOf).join(', and ')}` }];
  });
  const lines = [...Map.groupBy(found, ({ text }) => text)].map(([text, same]) => {
    const where = same.map(({ node }) => node).join(' or ');
    return `${isSure ? `On ${where}` : `If HA takes it to ${where}`}, ${label(guest)} has ${text}.`;
  });
  return lines.length > 0 ? [{ code: 'backups-end', vmid: guest.vmid, says: lines.join(' ') }] : [];
}

const reasonOf = (job: BackupJob): string =>
  job.node ? `job ${job.id} only takes guests on ${job.node}` : `job ${job.id} cannot use ${storageOf(job)} there`;
