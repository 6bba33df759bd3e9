import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { BackupJob, Guest } from '../../src/core/cluster.ts';
import type { Risk } from '../../src/core/plan.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { endedJobs, type Storages } from '../backup/parts/ended-jobs.ts';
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

/** What a guest lacks on some nodes, and why. */
interface End {
  readonly way: Way;
  readonly nodes: readonly string[];
  readonly text: string;
}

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
    return {
      risks: risksOf(
        ways.flatMap((way) => endsOf(way, enabled, storages)),
        context,
      ),
    };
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

function endsOf(way: Way, jobs: readonly BackupJob[], storages: Storages): readonly End[] {
  const found = way.nodes.flatMap((node) => {
    const { ended, working } = endedJobs(way.guest, node, jobs, storages);
    if (ended.length === 0) return [];
    const lack = working.length > 0 ? `NO backup to ${ended.map(storageOf).join(' or ')}` : 'NO backup job';
    return [{ node, text: `${lack}: ${ended.map(reasonOf).join(', and ')}` }];
  });
  return [...Map.groupBy(found, ({ text }) => text)].map(([text, same]) => ({
    way,
    text,
    nodes: same.map(({ node }) => node),
  }));
}

/** Each guest has a risk of its own. Those with the same reasons share its words, which a card shows once. */
function risksOf(ends: readonly End[], context: CheckContext): readonly Risk[] {
  const byGuest = [...Map.groupBy(ends, ({ way }) => way.guest.vmid).values()];
  const kindOf = ({ way, text }: End) => `${way.isSure} ${context.sees(way.guest.vmid)} ${text}`;
  return [...Map.groupBy(byGuest, (own) => own.map(kindOf).join()).values()].flatMap((alike) => {
    const says = [...Map.groupBy(alike.flat(), kindOf).values()].map((same) => lineOf(same, context)).join(' ');
    return alike.map((own) => ({ code: 'backups-end', vmid: own[0]!.way.guest.vmid, says }));
  });
}

/** More names than these would push the reason out of the line. */
const MOST_NAMED = 12;

function lineOf(same: readonly End[], { label }: CheckContext): string {
  const { way, text } = same[0]!;
  const where = [...new Set(same.flatMap(({ nodes }) => nodes))].sort().join(' or ');
  const guests = same.map((end) => end.way.guest).sort((a, b) => a.vmid - b.vmid);
  const names = [...new Set(guests.map(label))];
  const isOne = names.length === 1;
  const more = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : '';
  const when = way.isSure ? `On ${where}` : `If HA takes ${isOne ? 'it' : 'them'} to ${where}`;
  return `${when}, ${names.slice(0, MOST_NAMED).join(', ')}${more} ${isOne ? 'has' : 'have'} ${text}.`;
}

const reasonOf = (job: BackupJob): string =>
  job.node ? `job ${job.id} only takes guests on ${job.node}` : `job ${job.id} cannot use ${storageOf(job)} there`;
