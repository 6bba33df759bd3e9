import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { deleted } from '../../src/core/chat/sole-copies.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import { haServiceFor } from '../../src/core/ha/ha.ts';
import { haMoveTo, readHaView } from '../../src/core/ha/ha-moves.ts';
import { runsJob } from '../../src/core/operations/replication.ts';
import type { PlanDangerCode } from '../../src/core/plans/danger-codes.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { briefList } from '../../src/core/text/say-once.ts';
import { allInSlices } from '../../src/core/waiting/slices.ts';
import { findNewerData, type NewerData } from '../replication/safeguards/newer-data.ts';
import { possibleDestinations } from './changes/destinations.ts';
import { guestsNotRecovered, refusalTitleFor } from './changes/guests.ts';

type OverwritingChange = ChangeOf<'replication' | 'replace' | 'rollback' | 'move' | 'start'>;

/** A colleague must approve whatever deletes the lost changes on a failed node, such as `replication enable`. */
export const newerDataCheck = defineCheck({
  name: 'newer-data',
  kinds: ['replication', 'replace', 'rollback', 'move', 'start'],
  // The check old-disks judges the target of a new job.
  concerns: (change) => change.kind !== 'replication' || !['add', 'disable'].includes(change.how),
  async inspect(all, context) {
    const changes = await withoutPlainStarts(all, context);
    const byGuest = Map.groupBy(changes, ({ vmid }) => vmid);
    const members = (await context.everything.nodes()).map(({ name }) => name);
    const found = await allInSlices(guestsNotRecovered(changes, context), async (guest) => {
      // Nothing reaches the disks of a node that has left the cluster.
      const newer = (await findNewerData(guest, context.everything)).filter(({ node }) => members.includes(node));
      const ofGuest = byGuest.get(guest.vmid) ?? [];
      // A plan that replicates first names the loss there. Its run checks the move by itself, once that is over.
      const afterJobs = newer.filter(({ job }) => !runsJob(ofGuest, job.id));
      const risks = await Promise.all(
        ofGuest.map((change) => lossDangers(change, guest, change.kind === 'move' ? afterJobs : newer, context)),
      );
      return {
        guest,
        risks: mergeByCode(risks.flat()),
        nodes: newer.filter((one) => !afterJobs.includes(one)).map(({ node }) => node),
      };
    });
    const endangered = found.filter(({ risks }) => risks.length > 0);
    const risks = endangered.flatMap((one) => one.risks);
    return {
      risks: context.plan.target.kind === 'node' ? await sayOnceForNode(risks, endangered, context) : risks,
      actions: endangered.map(({ guest }) => ({ guest, action: 'replication.remove', risk: 'disruptive' })),
    };
  },
});

/** `nodes` are those whose changes a replication of this plan overwrites. */
type Endangered = { readonly guest: Guest; readonly nodes: readonly string[] };

/** Each guest keeps its own danger for the policies. All get the same sentence, which a card shows once. */
async function sayOnceForNode(risks: readonly PlanDanger[], endangered: readonly Endangered[], context: CheckContext) {
  const losing = endangered.filter(({ nodes }) => nodes.length > 0);
  const visible = new Set((await context.reader.guests()).map(({ vmid }) => vmid));
  const shown = losing.map(({ guest }) => guest).filter(({ vmid }) => visible.has(vmid));
  const names = [briefList(shown), shown.length < losing.length ? 'guests that you may not see' : ''].filter(Boolean);
  const holders = [...new Set(losing.flatMap(({ nodes }) => nodes))].join(' or ');
  const says = `Deletes the lost changes of ${names.join(', and of ')}. Only ${holders} may have them, so copy what you need first.`;
  return risks.map((danger) =>
    losing.some(({ guest }) => guest.vmid === danger.vmid) ? { ...danger, says, brief: danger.says } : danger,
  );
}

/** Only HA moves a guest because it was started. */
async function withoutPlainStarts(changes: readonly OverwritingChange[], context: CheckContext) {
  if (!changes.some(({ kind }) => kind === 'start')) return changes;
  const services = await context.everything.haServices();
  return changes.filter(({ kind, vmid }) => {
    const guest = context.guest(vmid);
    return kind !== 'start' || (guest !== undefined && haServiceFor(guest, services) !== undefined);
  });
}

async function lossDangers(
  change: OverwritingChange,
  guest: Guest,
  newer: readonly NewerData[],
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  if (newer.length === 0) return [];
  const claims = [deleted({ vmid: guest.vmid })];
  const dangersFor = (endangered: readonly NewerData[], code: PlanDangerCode, fate: string) =>
    endangered.map((data) => ({
      code,
      vmid: guest.vmid,
      claims,
      says: `${describeNewerData(data, guest, context)}. ${fate}: copy what you need from ${data.node} first.`,
    }));
  if (change.kind === 'replication') {
    const ofJob = newer.filter(({ job }) => job.id === change.job && !(change.how === 'change' && job.disabled));
    const code = change.how === 'remove' ? 'deletes-lost-changes' : 'overwrites-target';
    return dangersFor(ofJob, code, 'This deletes them');
  }
  if (change.kind === 'start') {
    // While the node is away, a start deletes nothing, and the alert says what must come before it rejoins.
    const ha = await readHaView(context.everything);
    const reached = newer.filter(
      ({ node }) => ha.available.includes(node) && haMoveTo(ha, guest.vmid, node).moves !== 'no',
    );
    return dangersFor(
      reached,
      'overwrites-target',
      'Once the guest is started, HA may move it there, which deletes them',
    );
  }
  if (change.kind === 'move') {
    const nodes = await possibleDestinations(guest, change, context);
    const onTargets = newer.filter(({ node }) => nodes.includes(node));
    if (onTargets[0] && nodes.length === 1) refuseMove(onTargets[0], guest, context);
    return dangersFor(onTargets, 'overwrites-target', 'If HA moves the guest there, that deletes them');
  }
  // A restore or rollback replaces the guest's disks, and the next run of the job brings that to its target.
  // A job that was paused to keep a lost disk stays so, and a restore must be able to go on from there.
  const afterFailover = newer.filter(({ sign }) => sign === 'not-run' || sign === 'untold');
  return dangersFor(afterFailover, 'deletes-lost-changes', 'The next replication deletes them');
}

function describeNewerData({ job, node, sign }: NewerData, guest: Guest, { label, plan }: CheckContext): string {
  const replication = plan.target.vmid === guest.vmid ? `replication ${job.id}` : 'its replication';
  const since = {
    'not-run': `${replication} has not run from ${guest.node} yet, as after a failover`,
    untold: `${guest.node} does not tell whether ${replication} has run since a failover`,
    'lost-disk': `${replication} is paused, and ${node} has a disk of it that ${guest.node} lacks`,
    unlisted: `${replication} is paused, and its disks on ${guest.node} and ${node} could not be compared`,
  }[sign];
  return `${node} may have the only copy of the last changes of ${label(guest)}: ${since}`;
}

/** A move to the target of a job runs that job first, even a disabled one (Proxmox VE 9.2). */
function refuseMove(newer: NewerData, guest: Guest, context: CheckContext): never {
  return fail('conflict', {
    what: refusalTitleFor(guest, context),
    why: `${describeNewerData(newer, guest, context)}. A move there deletes them`,
    next: cardText`copy what you need from ${newer.node}, then enable or run its job: ${asCode('{root}replication list')}`,
  });
}

/** A plan has each code once for a guest, and a guest may have several jobs. */
function mergeByCode(risks: readonly PlanDanger[]): readonly PlanDanger[] {
  const byCode = new Map<string, PlanDanger>();
  for (const danger of risks) {
    const earlier = byCode.get(danger.code);
    if (earlier) byCode.set(danger.code, { ...earlier, says: `${earlier.says} ${danger.says}` });
    else byCode.set(danger.code, danger);
  }
  return [...byCode.values()];
}
