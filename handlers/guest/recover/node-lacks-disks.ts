import type { Fact } from '../../../src/core/chat/card.ts';
import { keptOn } from '../../../src/core/chat/sole-copies.ts';
import type { Guest, GuestDetail, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { refusingAs, throwRefusal } from '../../../src/core/failure.ts';
import { readHaView } from '../../../src/core/ha/ha-moves.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import { thenCheckOldCopies } from '../../../src/core/operations/old-copies.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { endReceiveLine } from '../../../src/core/pve/unfinished-receive.ts';
import { isSameVolume } from '../../../src/core/pve/volume-use.ts';
import { isUnusedDisk } from '../../../src/core/pve/volumes.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { requireNode, requireUnlocked } from '../../operations/preconditions.ts';
import { rehearseOnNode } from '../../operations/rehearse-on-node.ts';
import { neededHaHolds, pauseStep, planHaHolds } from '../../replication/lost-changes/keep-steps.ts';
import { planReceiveEnd } from '../../replication/receives/receive.ts';
import { readHaService } from '../ha-and-tags.ts';
import {
  assertPoolsAnswer,
  assertPoolsWork,
  assertStoragesEnabled,
  locateMissingDisks,
  type MissingDisks,
} from '../missing-disks.ts';
import { linesToKeep, linesToMove, linesToMoveInHa } from './by-hand.ts';
import type { RecoverIntent, RecoveryRequest } from './intent.ts';
import { readKeptElsewhere } from './newer-kept-disks.ts';
import {
  assertNoJobBeingRemoved,
  describeCopyAge,
  leavingOutOfSeveral,
  lostChangesDangers,
  lostSnapshotFacts,
} from './plan.ts';
import { type GuestReplica, readReplicaOn } from './replicas.ts';
import { disableInHaStep, planRestoreOnRunningNode } from './restore-on-running-node.ts';

/**
 * A stopped guest's node is up, but lacks its disks: HA has put it there, or the pool has failed or was replaced.
 * `recover` moves it to the running node with the newest copy, and starts it there. The same plan keeps the lost changes.
 * Where no node has one, restore-on-running-node.ts takes the backup.
 */

type DiskHolder = Pick<GuestReplica, 'node' | 'taken' | 'uneven' | 'lostSnapshots'> & {
  /** Replication writes to these disks, or has left them behind. Otherwise the guest itself ran on them. */
  readonly isReplica: boolean;
};

/** Resolves undefined for a guest in any other state. Its own node gives it away, so nobody need prove that a node is off. */
export async function planForNodeWithoutDisks(
  listed: Guest,
  wanted: RecoveryRequest,
  context: PlanContext<RecoverIntent>,
): Promise<PlanBody<RecoverIntent> | undefined> {
  const { everything, reader } = context;
  const { node: on, type, vmid } = listed;
  const { target } = wanted;
  const nodes = await everything.nodes();
  if (!nodes.some(({ name, online }) => name === on && online)) return undefined;
  const guest = await reader.guestDetail(listed);
  const label = guestLabel(guest);
  const what = `${label} was not started on another node`;
  return refusingAs(what, async () => {
    if (guest.status !== 'stopped') await assertPoolsWork(guest, context);
    await assertStoragesEnabled(guest, context);
    const located = await locateMissingDisks(guest, context);
    if (!located) {
      await assertPoolsAnswer(guest, context);
      return undefined;
    }

    const isManaged = (await readHaService(context, listed)) !== undefined;
    const jobs = (await everything.replicationJobs()).filter((job) => job.guest === vmid);
    const isMovedByHa = isManaged && located.failedStorages.length === 0;
    const found = isMovedByHa ? located : await withoutKeptDisks(guest, located, context);
    if (found.complete.length === 0 || wanted.from !== undefined) {
      const restore = () => planRestoreOnRunningNode({ guest, found, jobs, isManaged }, wanted, context);
      return { ...(await leavingOutOfSeveral(context, restore)), refusal: what };
    }
    const holders = await rankHolders(guest, found, jobs, context);
    const named = target === undefined ? undefined : requireNode(nodes, target, 'target').name;
    const chosen = await leavingOutOfSeveral(context, async () => chooseHolder(holders, named));
    const to = chosen.node;
    const newer = holders.slice(0, holders.indexOf(chosen)).map(({ node }) => node);
    // A loose cable also makes a pool fail, and it then returns with the newest data.
    const mayBeNewer = [...newer, ...found.unreachable, ...(found.failedStorages.length > 0 ? [on] : [])];
    const from = mayBeNewer.join(' or ') || (isManaged ? 'its old node' : on);
    assertNoJobBeingRemoved(jobs, from);
    const guards = [requireUnlocked(guest), `copy:${to}`];

    const paused = chosen.isReplica || mayBeNewer.length > 0 ? jobs : [];
    const replication = paused.map(({ id }) => id).sort();
    const [ha, setup] = await Promise.all([readHaView(everything), everything.haSetup()]);
    const needed = neededHaHolds(
      mayBeNewer.map((node) => ({ guest, node, hosts: [to] })),
      ha,
    );
    const visible = new Set((await reader.guests()).map((other) => other.vmid));
    const keeping = linesToKeep(
      replication,
      needed.filter((hold) => visible.has(hold.vmid)),
      setup,
    );
    const ending = chosen.isReplica ? [endReceiveLine([vmid])] : [];
    const byHand = (isManaged ? linesToMoveInHa : linesToMove)(guest, to, [...keeping, ...ending]).join(' && ');
    const move = nodeCall({ cluster: reader.name, node: on }, 'guest.rehome', { vmid, type, to });
    await rehearseOnNode(move, cardText`on ${to}: ${asCode(byHand)}`, context);
    const held = await planHaHolds(needed, context);
    const steps = [
      ...(isManaged ? [await disableInHaStep(guest, byHand, context)] : []),
      ...paused.filter(({ disabled }) => !disabled).map((job) => pauseStep(job, from)),
      ...held.steps,
      nodeProgramStep(move, { name: 'move', says: `Moving the configuration of ${label} from ${on} to ${to}` }),
      // Until the move, the node takes a receive for healthy, because the guest belongs to a member.
      ...(chosen.isReplica ? await planReceiveEnd(guest, to, context) : []),
      startStep({ ...guest, node: to }),
    ];
    const copy = chosen.isReplica ? chosen.taken : undefined;
    return {
      refusal: what,
      target: guestTarget(guest, { identity: guest.mac }),
      title: `Start ${label} with the disks on ${to}`,
      intent: {
        from,
        to,
        noDisksOn: on,
        proof: isMovedByHa ? 'HA has moved it' : `it is stopped on ${on}`,
        copy: copy ?? null,
        replication,
        holds: held.holds.length > 0 ? held.holds : undefined,
        lock: null,
      },
      guards,
      observations: [
        {
          label: `Disks on ${to}`,
          value: describeAge(chosen, isManaged && mayBeNewer.length === 0, context),
          stands: 'in-summary',
        },
        ...lostSnapshotFacts(chosen),
        ...(await foreignDiskFacts(guest, to, context)),
      ],
      risks: [
        ...lostChangesDangers({ ...chosen, taken: copy }, { vmid, node: from }, context),
        ...newerDataDangers(vmid, mayBeNewer),
      ],
      steps: thenCheckOldCopies(steps, mayBeNewer, [vmid]),
      locks: [...new Set([guestLock(reader.name, vmid), ...held.locks])],
    };
  });
}

/** The disks that an earlier recovery has kept may have the names of the present ones, and are no copy of those. */
async function withoutKeptDisks(guest: GuestDetail, found: MissingDisks, context: PlanContext): Promise<MissingDisks> {
  const kept = await readKeptElsewhere(guest, context);
  const hasSameName = (volid: string) => guest.volumes.some((disk) => isSameVolume(disk.volid, volid));
  const keepers = kept.filter(({ volids }) => volids.some(hasSameName)).map(({ aside }) => aside.node);
  return { ...found, complete: found.complete.filter((node) => !keepers.includes(node)) };
}

/** Lists the nodes with all its disks, the newest data first. */
async function rankHolders(
  { vmid, type, node: from }: Guest,
  { complete }: MissingDisks,
  jobs: readonly ReplicationJob[],
  context: PlanContext,
): Promise<readonly DiskHolder[]> {
  const copies = await Promise.all(
    complete.map(async (node) => {
      if (jobs.length === 0) return { node, taken: undefined, uneven: false, lostSnapshots: [] };
      return readReplicaOn(node, { vmid, type, from }, context);
    }),
  );
  // A replication leaves its snapshot on both sides, so the guest's own disks have the newest one too.
  const newest = Math.max(...copies.map(({ taken = 0 }) => taken));
  return copies
    .map((copy) => ({
      ...copy,
      isReplica: (copy.taken ?? 0) < newest || jobs.some(({ target }) => target === copy.node),
    }))
    .sort((a, b) => Number(a.isReplica) - Number(b.isReplica) || (b.taken ?? 0) - (a.taken ?? 0));
}

/** There is at least one holder. */
function chooseHolder(holders: readonly DiskHolder[], named: string | undefined): DiskHolder {
  const [best, second] = holders;
  const next = `choose ${holders.map(({ node }) => `target:${node}`).join(' or ')}`;
  if (named !== undefined) {
    const why = `${named} does not have all its disks, or cannot be asked`;
    return holders.find(({ node }) => node === named) ?? throwRefusal('conflict', { why, next });
  }
  if (second && !second.isReplica)
    throwRefusal('conflict', {
      why: 'Several nodes have disks of this guest, and nothing shows which are newer',
      next,
    });
  return best!;
}

function describeAge(holder: DiskHolder, isLeftByHa: boolean, context: PlanContext): string {
  if (!holder.isReplica && isLeftByHa) return 'the disks themselves, not a replica';
  if (holder.taken === undefined) return 'their age is unknown';
  return describeCopyAge(holder, context);
}

/** Proxmox neither replicates nor lists such a disk with the guest, so the choice of the node has left it aside. */
async function foreignDiskFacts({ vmid, volumes }: GuestDetail, to: string, { everything }: PlanContext) {
  const shared = (await everything.storages(to)).filter((storage) => storage.shared).map(({ id }) => id);
  return volumes
    .filter(
      ({ key, owner = vmid, storage = '' }) => owner !== vmid && !shared.includes(storage) && !isUnusedDisk({ key }),
    )
    .map(({ volid }): Fact => ({ label: `It starts only if ${to} also has`, value: volid, stands: 'among-dangers' }));
}

function newerDataDangers(vmid: number, nodes: readonly string[]): readonly PlanDanger[] {
  if (nodes.length === 0) return [];
  const says = `${nodes.join(' or ')} may have newer data. A later move of the guest there overwrites it.`;
  return [{ code: 'newer-copy', says, claims: nodes.map((node) => keptOn(node, { vmid })) }];
}
