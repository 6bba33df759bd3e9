import type { Snapshot } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import type { Risk } from '../../src/core/plan.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { deleteSnapshotStep } from '../../src/core/pve/snapshot-steps.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { reachable } from '../parts/checks.ts';
import { guest, snapshot } from '../parts/options.ts';
import { makeSnapshots } from '../parts/privileges.ts';
import { prodTag } from '../parts/risks.ts';
import { ageOf, busyText, type Copy, copiesOf, findSnapshot, madeBy, overview, remark } from '../parts/snapshots.ts';
import { notNeeded } from './parts/replication-base.ts';
import { onNode } from './parts/zfs.ts';

type DeleteIntent = { readonly guest: string; readonly node: string; readonly snapshot: string; readonly at: number };

export const snapshotDelete = defineCommand({
  name: 'snapshot delete',
  summary: 'Delete a snapshot of a guest; the guest itself stays as it is',
  examples: ['snapshot delete 103 before-upgrade'],
  options: { vmid: guest, snapshot },
  positional: ['vmid', 'snapshot'],
  action: 'snapshot.delete',
  aliases: ['pct delsnapshot {vmid} {snapshot}', 'qm delsnapshot {vmid} {snapshot}'],
  privileges: makeSnapshots,
  risk: 'disruptive',
  version: 1,
  plan: ({ vmid, snapshot }, context: PlanContext<DeleteIntent>) => plan(vmid, snapshot, context),
  preview: (plan) =>
    previewCard(plan, ['The guest does not change. Nothing can be restored from this snapshot any more.']),
  result: (plan, run) => resultCard(`Snapshot deleted: ${plan.intent.snapshot} of ${plan.intent.guest}`, run),
});

async function plan(wanted: string, name: string, context: PlanContext): Promise<PlanBody<DeleteIntent>> {
  const { reader } = context;
  const found = await reader.findGuest(wanted);
  const label = guestLabel(found);
  const what = `Snapshot ${name} of ${label} was not deleted`;
  await reachable(found, context, what);
  const [detail, list, copies] = await Promise.all([
    reader.guestDetail(found),
    reader.snapshots(found),
    copiesOf(found, context),
  ]);
  const chosen = findSnapshot(list, name, found, what, context);
  notNeeded(copies, await onNode(context.nodes, found), what, context);
  const busy = busyText(copies);
  const note = remark(chosen.snapshot);
  const observations = [
    { label: 'Snapshot', value: ageOf(chosen.snapshot, context) },
    { label: 'Made by', value: madeBy(chosen.snapshot) },
  ];
  if (note) observations.push({ label: 'Note', value: note });
  observations.push({ label: 'It has', value: overview(list, context) });
  if (busy) observations.push({ label: 'Replication', value: busy });
  return {
    refusal: what,
    target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
    title: `Delete snapshot ${name} of ${label} on ${found.node}`,
    intent: { guest: label, node: found.node, snapshot: name, at: chosen.snapshot.at },
    guards: [chosen.guard],
    observations,
    risks: [...madeByOthersRisks(chosen.snapshot), ...replicationRisks(copies), ...prodTag(found)],
    steps: [deleteSnapshotStep(found, name, chosen.snapshot.at)],
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`],
  };
}

function madeByOthersRisks(snapshot: Snapshot): readonly Risk[] {
  const maker = madeBy(snapshot);
  if (maker === 'bascule') return [];
  const code = 'not-made-here';
  if (maker === 'hand') return [{ code, says: 'Somebody made it by hand, and may still need it.' }];
  return [{ code, says: 'A schedule on the node made it, and deletes it itself when it is old enough.' }];
}

/** A job without a snapshot of its own needs the others as its base, and Proxmox then refuses to delete them (VE 9.1). */
function replicationRisks(copies: readonly Copy[]): readonly Risk[] {
  if (copies.length === 0) return [];
  const targets = [...new Set(copies.map(({ job }) => job.target))].join(', ');
  const neverRun = copies.filter(({ state }) => state?.lastSync === 0).map(({ job }) => job.id);
  const risks: Risk[] = [{ code: 'replicated', says: `The next replication deletes it on ${targets} too.` }];
  if (neverRun.length > 0)
    risks.push({
      code: 'replication-may-need-it',
      says: `Replication ${neverRun.join(', ')} has not run from here yet and may need it: then Proxmox refuses, and nothing changes.`,
    });
  return risks;
}
