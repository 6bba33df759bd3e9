import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { describeOldDisks, oldDiskClaims } from '../../../src/core/old-disks/describe.ts';
import { hasNothingOfItsOwn, mayOfferDeletion } from '../../../src/core/old-disks/judge.ts';
import { findKeptConfig, mayFreeKeptDisks, readKeptConfigsOn } from '../../../src/core/old-disks/read.ts';
import { freeKeptDiskLines } from '../../../src/core/old-disks/root-lines.ts';
import { freeKeptDiskStep, removeDiskStep } from '../../../src/core/operations/disk/remove.ts';
import { withProtectionLifted } from '../../../src/core/operations/guest/config.ts';
import { setAsideRecord } from '../../../src/core/operations/guest/set-aside.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText, joinLines } from '../../../src/core/text/card-text.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { assertStoragesEnabled, locateMissingDisks } from '../../guest/missing-disks.ts';
import type { ChosenKeptDisks } from './choose-kept.ts';

/** No token of the bot may free a volume, so the node that keeps a disk deletes it. */

export type KeptRemovalIntent = { readonly node: string; readonly volids: readonly string[] };

/** `chosen` are on one node. */
export async function planKeptRemoval(
  guest: Guest,
  chosen: readonly ChosenKeptDisks[],
  context: PlanContext,
): Promise<PlanBody<KeptRemovalIntent>> {
  const node = chosen[0]?.kept.aside.node ?? guest.node;
  const volids = chosen.flatMap(({ disks }) => disks.map(({ volid }) => volid));
  const steps: PlannedStep[] = [];
  for (const one of chosen) await assertOtherDisksExist(one, context);
  for (const one of chosen) steps.push(...(await planOnNode(one, chosen, context)));
  steps.push(...(await planAsUnused(guest, chosen, context)), ...chosen.map(forgetStep));
  const what = volids.length > 1 ? `${volids.length} old disks` : `old disk ${volids.join()}`;
  return {
    target: guestTarget(guest),
    title: `Delete ${what} of ${guestLabel(guest)} on ${node}`,
    intent: { node, volids },
    guards: [],
    observations: [],
    risks: chosen.flatMap((one) => lossDangers(one, context)),
    steps,
    locks: [guestLock(context.reader.name, guest.vmid)],
  };
}

const disksOnlyOnNode = ({ disks, kept }: ChosenKeptDisks) => disks.filter(({ volid }) => !kept.unusedKeys[volid]);

/** The check deletes-kept-disks names those that the config lists as unused. */
function lossDangers(one: ChosenKeptDisks, context: PlanContext): readonly PlanDanger[] {
  const disks = disksOnlyOnNode(one);
  if (disks.length === 0) return [];
  const loss = disks.every(hasNothingOfItsOwn) ? 'This ends the way' : 'That is lost, and so is the way';
  const says = `${describeOldDisks(disks, context)} ${loss} back to its old disks.`;
  const code = mayOfferDeletion(disks) ? 'deletes-lost-changes' : 'no-known-copy';
  return [{ code, vmid: one.kept.aside.vmid, says, claims: oldDiskClaims(disks, 'deleted') }];
}

/** HA moves a config without its disks. The node cannot tell those from old ones of the same name. */
async function assertOtherDisksExist({ kept: { guest } }: ChosenKeptDisks, context: PlanContext): Promise<void> {
  if (guest?.status !== 'stopped') return;
  const detail = await context.everything.guestDetail(guest);
  await assertStoragesEnabled(detail, context);
  if (!(await locateMissingDisks(detail, context))) return;
  throwRefusal('conflict', {
    why: `The guest has no disks on ${guest.node}, so it may need these`,
    next: cardText`bring it back first: ${asCode(`{root}recover ${guest.vmid}`)}`,
  });
}

/** `all` are for root's lines, should the node refuse any. */
async function planOnNode(one: ChosenKeptDisks, all: readonly ChosenKeptDisks[], context: PlanContext) {
  const { everything, kept, nodes } = context;
  const { aside } = one.kept;
  const { cluster, node, type, vmid } = aside;
  const disks = disksOnlyOnNode(one);
  if (disks.length === 0) return [];
  if (!nodes.has(node)) refuseWithRootLines(`The bot has no node account on ${node}`, all, context);
  if (!(await mayFreeKeptDisks(node, nodes))) {
    const allow = asCode(`bascule setup node --verbs guest.free --node ${node}`);
    refuseWithRootLines(cardText`${node} does not let the bot delete old disks. To allow that: ${allow}`, all, context);
  }
  const configs = await readKeptConfigsOn(aside, { reader: everything, kept, nodes });
  const file = configs && findKeptConfig(aside, configs);
  if (!file) return refuseWithRootLines(`${node} shows no kept config that names these disks`, all, context);
  const steps: PlannedStep[] = [];
  for (const { volid } of disks) {
    const call = nodeCall({ cluster, node }, 'guest.free', { vmid, type, aside: file.digest, volume: volid });
    // A node that refuses has found a use of the disk, so root gets no line either.
    await nodes.dryRun(call);
    steps.push(freeKeptDiskStep(one.kept.guest ?? aside, call));
  }
  return steps;
}

function refuseWithRootLines(cause: CardText, all: readonly ChosenKeptDisks[], context: PlanContext): never {
  const node = all[0]?.kept.aside.node ?? '';
  const lines = all.flatMap(({ kept, disks }) => freeKeptDiskLines(kept, disks, context.zone));
  const contents = all.map(({ disks }) => [
    { says: describeOldDisks(disks, context), claims: oldDiskClaims(disks, 'kept') },
  ]);
  return throwRefusal('unavailable', {
    why: joinLines([cause, ...contents]),
    next: joinLines([`if nobody needs that, type as root on ${node}:`, ...lines.map((line) => asCode(line))]),
    needs: [node],
  });
}

/** A rescan has entered these into the config, so Proxmox deletes them with their entries. */
async function planAsUnused(guest: Guest, chosen: readonly ChosenKeptDisks[], { reader }: PlanContext) {
  const keys = chosen.flatMap(({ disks, kept }) => disks.map(({ volid }) => kept.unusedKeys[volid]));
  if (keys.every((key) => key === undefined)) return [];
  const detail = await reader.guestDetail(guest);
  const removals = detail.volumes
    .filter(({ key }) => keys.includes(key))
    .map((disk): PlannedStep => ({ ...removeDiskStep(detail, disk), name: `remove-${disk.key}` }));
  const [first] = removals;
  if (!first) return [];
  return withProtectionLifted(detail, first).flatMap((step) => (step === first ? removals : step));
}

/** A later disk may get the name of one that is gone. */
function forgetStep({ kept: { aside, volids }, disks }: ChosenKeptDisks, index: number): PlannedStep {
  const volumes = volids.filter((volid) => !disks.some((disk) => disk.volid === volid));
  const details = { name: `forget-${index + 1}`, says: `Noting which old disks of ${guestLabel(aside)} are left` };
  const { undo: _, ...step } = recordStep(setAsideRecord(aside, { ...aside, volumes }), aside, details);
  return step;
}
