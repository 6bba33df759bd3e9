import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { releaseNumberStep } from '../../../src/core/operations/guest/set-aside.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { isCdOrCloudInit } from '../../../src/core/pve/volumes.ts';
import { readSetAside, type SetAside } from '../../../src/core/store/set-aside.ts';
import type { InPlaceIntent } from './intent.ts';

/**
 * A free number may be that of a failed node's guest, whose config a recovery or root has set aside. Its old disks are then
 * recorded as kept. The restored guest is never destroyed by an undo, which would take the pool, rights, jobs and firewall
 * rules of its number along.
 */
export async function withOldDisksKept(
  plan: PlanBody<InPlaceIntent>,
  guest: Guest,
  context: PlanContext,
): Promise<PlanBody<InPlaceIntent>> {
  const aside = await findSetAside(guest, plan.intent, context);
  if (!aside) return plan;
  const stays = `${guestLabel(guest)} stays as it was restored.`;
  const steps = plan.steps.flatMap((step) => {
    if (step.probe.kind !== 'guest-restored') return step;
    const keep: PlannedStep = { ...withoutUndo(releaseNumberStep(aside)), secures: true };
    return [{ ...withoutUndo(step), stays, byHand: undefined }, keep];
  });
  const kept = { label: `Kept on ${aside.node}`, value: 'the old disks', stands: 'in-summary' } as const;
  return { ...plan, steps, observations: [...(plan.observations ?? []), kept] };
}

async function findSetAside({ vmid, type, name }: Guest, intent: InPlaceIntent, context: PlanContext) {
  const { everything, kept, reader } = context;
  const held = (await readSetAside(kept, reader.name)).find((record) => record.vmid === vmid && record.isNumberHeld);
  if (held) return held;
  const lost = await context.lostWithNode?.(vmid);
  if (!lost || (await everything.nodes()).some((node) => node.name === lost.node && node.online)) return undefined;
  // Without the node program, only the backup tells what the config named.
  const { mac, volumes } = (await everything.backupGuest(intent.node, intent.backup)).setup;
  const until = Math.floor(lost.aliveAt);
  return {
    cluster: reader.name,
    vmid,
    type,
    name,
    node: lost.node,
    digest: `by-hand-${until}`,
    ...(mac && { mac }),
    addresses: [],
    volumes: volumes.flatMap(({ storage, volid }) => (storage && !isCdOrCloudInit(volid) ? volid : [])),
    until,
    isNumberHeld: false,
    mayGoHome: true,
  } satisfies SetAside;
}

export function withoutUndo({ undo: _, ...step }: PlannedStep): PlannedStep {
  return step;
}
