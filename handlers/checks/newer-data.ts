import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Risk } from '../../src/core/plan.ts';
import { allInSlices } from '../../src/core/slices.ts';
import { type NewerData, newerData } from '../parts/newer-data.ts';
import { destinations } from './parts/destinations.ts';
import { guestsAtHome, refusalFor } from './parts/guests.ts';

type Touching = ChangeOf<'replication' | 'replace' | 'rollback' | 'move'>;

/** What only a node that failed has of a guest is never deleted on the word of one person. */
export const newerDataCheck = defineCheck({
  name: 'newer-data',
  kinds: ['replication', 'replace', 'rollback', 'move'],
  // The check old-disks looks at the target of a new job.
  concerns: (change) => change.kind !== 'replication' || !['add', 'disable'].includes(change.how),
  async look(changes, context) {
    const byGuest = Map.groupBy(changes, ({ vmid }) => vmid);
    const found = await allInSlices(guestsAtHome(changes, context), async (guest) => {
      const newer = await newerData(guest, context.everything);
      const risks = await Promise.all(byGuest.get(guest.vmid)!.map((change) => riskOf(change, guest, newer, context)));
      return { guest, risks: risks.flat() };
    });
    const endangered = found.filter(({ risks }) => risks.length > 0);
    return {
      risks: endangered.flatMap(({ risks }) => joined(risks)),
      actions: endangered.map(({ guest }) => ({ guest, action: 'replication.remove', risk: 'disruptive' })),
    };
  },
});

async function riskOf(
  change: Touching,
  guest: Guest,
  newer: readonly NewerData[],
  context: CheckContext,
): Promise<readonly Risk[]> {
  if (newer.length === 0) return [];
  const risks = (code: string, some: readonly NewerData[], fate: string) =>
    some.map((one) => ({
      code,
      vmid: guest.vmid,
      says: `${whereItIs(one, guest, context)}. ${fate}: copy what you need from ${one.node} first.`,
    }));
  if (change.kind === 'replication') {
    const own = newer.filter(({ job }) => job.id === change.job);
    return risks(change.how === 'remove' ? 'deletes-lost-changes' : 'overwrites-target', own, 'This DELETES them');
  }
  if (change.kind === 'move') {
    const nodes = await destinations(guest, change, context);
    const there = newer.filter(({ node }) => nodes.includes(node));
    if (there[0] && nodes.length === 1) refuseMove(there[0], guest, context);
    return risks('overwrites-target', there, 'If HA moves it there, that DELETES them');
  }
  // The guest's disks become others, and the next run of the job brings that to its target.
  // A job that was paused to keep a lost disk stays so, and a restore must be able to go on from there.
  const afterFailover = newer.filter(({ sign }) => sign !== 'lost-disk');
  return risks('deletes-lost-changes', afterFailover, 'The next replication DELETES them');
}

function whereItIs({ job, node, sign }: NewerData, guest: Guest, { label, plan }: CheckContext): string {
  const replication = plan.target.vmid === guest.vmid ? `replication ${job.id}` : 'its replication';
  const since = {
    'not-run': `${replication} has not run from ${guest.node} yet, as after a failover`,
    untold: `${guest.node} does not tell whether ${replication} has run since a failover`,
    'lost-disk': `${replication} is paused, and ${node} has a disk of it that ${guest.node} lacks`,
  }[sign];
  return `${node} may have the ONLY copy of the last changes of ${label(guest)}: ${since}`;
}

/** A move to the target of a job runs that job first, even a disabled one (Proxmox VE 9.2). */
function refuseMove(newer: NewerData, guest: Guest, context: CheckContext): never {
  return fail('conflict', {
    what: refusalFor(guest, context),
    why: `${whereItIs(newer, guest, context)}. A move there DELETES them`,
    next: `copy what you need from ${newer.node}, then enable or run its job: {root}replication list`,
  });
}

/** A plan has each code once for a guest, and a guest may have several jobs. */
const joined = (risks: readonly Risk[]): readonly Risk[] =>
  [...Map.groupBy(risks, ({ code }) => code).values()].map((same) => ({
    ...same[0]!,
    says: same.map(({ says }) => says).join(' '),
  }));
