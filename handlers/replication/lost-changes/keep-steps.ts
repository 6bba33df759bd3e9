import type { Guest, HaSetup, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, refusingAs, throwRefusal } from '../../../src/core/failure.ts';
import { haSid } from '../../../src/core/ha/ha.ts';
import { type HaView, haMovesBecause, haMoveTo, haPlacementOf } from '../../../src/core/ha/ha-moves.ts';
import type { OldCopy } from '../../../src/core/ha/old-copies.ts';
import {
  HA_SWITCH_NAMES,
  type HaSwitch,
  haStep,
  haSwitchLine,
  setHaResourceCall,
} from '../../../src/core/operations/ha.ts';
import { switchReplicationStep } from '../../../src/core/operations/replication.ts';
import { guestLock, haLock, type Lock } from '../../../src/core/plans/lock-names.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { planHaGroup } from '../../ha/settings/node-preference.ts';
import { assertHaGroupsMigrated, chooseHaChannel, dryRunFirstHaStep } from '../../ha/settings/preconditions.ts';

/**
 * These steps keep a failed node's lost changes: they switch off replication, HA failback and HA's load balancer.
 * `replication keep` and `recover` share them. None has an undo, since that could delete the changes.
 */

/** The job turns round, and would overwrite the newer disks about a minute after their node rejoins (PVE 9.2). */
export function pauseStep({ id }: ReplicationJob, from: string): PlannedStep {
  return {
    ...switchReplicationStep(id, true),
    name: `pause-${id}`,
    stays: `Replication ${id} stays disabled. Enable it once you need nothing that only ${from} has: {root}replication enable job:${id}`,
  };
}

/** A setting of HA that has to be off, so that HA does not take a guest to its old disks. */
export type HaHold = {
  readonly vmid: number;
  readonly setting: HaSwitch;
  /** It is there if the bot cannot switch the setting off. Without a `line`, that is done in Proxmox's web page. */
  readonly byHand?: { readonly why: string; readonly line?: string };
};

type Whereabouts = Pick<OldCopy, 'guest' | 'node' | 'hosts'>;

/** A guest follows those that a rule keeps it with, so they are held too. */
export function neededHaHolds(copies: readonly Whereabouts[], ha: HaView): readonly HaHold[] {
  const holds = copies.flatMap((copy) => {
    const partners = haPlacementOf(ha, copy.guest.vmid)?.together.map((sid) => Number(sid.split(':')[1])) ?? [];
    return [copy.guest.vmid, ...partners].flatMap((vmid) =>
      settingsThatMove(vmid, copy, ha).map((setting) => ({ vmid, setting })),
    );
  });
  return [...new Map(holds.map((hold) => [stepName(hold), hold])).values()];
}

const stepName = ({ setting, vmid }: HaHold): string => `${setting}-${vmid}`;

/** Where HA cannot be foreseen, every setting counts that could play a part. */
function settingsThatMove(vmid: number, { node, hosts }: Whereabouts, ha: HaView): readonly HaSwitch[] {
  const placement = haPlacementOf(ha, vmid);
  if (!placement) return [];
  const moves = hosts.map((host) => haMoveTo(ha, vmid, node, host));
  if (moves.every((move) => move.moves === 'no')) return [];
  const { failback, autoRebalance, balancing, unknown } = placement;
  const failsBack = moves.some((move) => haMovesBecause(move, 'failback', 'maintenance'));
  const settings: HaSwitch[] = [];
  if (failsBack || (failback && (unknown || ha.arming === 'unknown'))) settings.push('failback');
  // The balancer of pve-ha-manager 5.2.0 cannot exempt a guest, and no such setting is reported there.
  if (autoRebalance && (balancing?.whileRunning || balancing?.unknown)) settings.push('rebalance');
  return settings;
}

/** One step that fails must neither cost the other guests their data nor leave a guest down. */
export const independently = (step: PlannedStep): PlannedStep => ({ ...step, alone: true });

interface PlannedHolds {
  readonly holds: readonly HaHold[];
  readonly steps: readonly PlannedStep[];
  readonly locks: readonly Lock[];
}

/** What the set-up cannot do refuses nothing, and is left to a person. Hidden guests are left alone. `isOn` ends the holds. */
export async function planHaHolds(
  needed: readonly HaHold[],
  context: PlanContext,
  isOn = false,
): Promise<PlannedHolds> {
  if (needed.length === 0) return { holds: [], steps: [], locks: [] };
  const { everything, reader } = context;
  const [setup, guests] = await Promise.all([everything.haSetup(), reader.guests()]);
  const planned = await Promise.all(
    needed.flatMap((hold) => {
      const guest = guests.find(({ vmid }) => vmid === hold.vmid);
      return guest ? planHold(hold, guest, setup, context, isOn) : [];
    }),
  );
  const locks = planned.filter(({ hold }) => !hold.byHand).map(({ hold }) => guestLock(reader.name, hold.vmid));
  if (locks.length > 0 && setup.kind === 'groups') locks.push(haLock(reader.name));
  const steps = planned.flatMap(({ steps }) => steps).map(independently);
  return { holds: planned.map(({ hold }) => hold), steps, locks };
}

async function planHold(
  hold: HaHold,
  guest: Guest,
  setup: HaSetup,
  context: PlanContext,
  isOn: boolean,
): Promise<{ readonly hold: HaHold; readonly steps: readonly PlannedStep[] }> {
  try {
    return { hold, steps: await holdSteps(hold, guest, setup, context, isOn) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const byHand = { why: error.why, line: haSwitchLine(haSid(guest), hold.setting, isOn, setup) };
    return { hold: { ...hold, byHand }, steps: [] };
  }
}

async function holdSteps(hold: HaHold, guest: Guest, setup: HaSetup, context: PlanContext, isOn: boolean) {
  const { vmid, setting } = hold;
  const subject = `${HA_SWITCH_NAMES[setting]} of ${guestLabel(guest)}`;
  const state = isOn ? 'on' : 'off';
  return refusingAs(`The ${subject} was not switched ${state}`, async () => {
    assertHaGroupsMigrated(setup);
    const channel = await chooseHaChannel(context, guest, 'ha-manager set');
    const name = stepName(hold);
    const says = `Switching ${state} the ${subject}`;
    let steps: readonly PlannedStep[] = [haStep(name, says, setHaResourceCall(guest, { [setting]: isOn }, channel))];
    if (setup.kind === 'groups') {
      const home = setup.rules.find(({ guests }) => guests.includes(haSid(guest)));
      if (!home || home.unknown)
        throwRefusal('conflict', {
          why: home?.unknown ?? 'The guest is in no HA group',
          next: 'check Datacenter → HA',
        });
      const group = planHaGroup(guest, home, isOn, setup, channel);
      steps = group.steps.map(({ undo: _, ...step }) => ({ ...step, name: `group-${vmid}` }));
      const join = haStep(name, says, setHaResourceCall(guest, group.settings, channel));
      if (group.settings.group) steps = [...steps, { ...join, needs: steps.map((step) => step.name) }];
      // A run checks the steps of one guest together, and must see its new group when it judges the move into it.
      steps = steps.map((step) => ({ ...step, causes: [{ kind: 'ha', how: 'set', vmid, failback: isOn }] }));
    }
    // Each step is rehearsed, since a node may allow one verb and not the other.
    await Promise.all(steps.map((step) => dryRunFirstHaStep([step], context)));
    return steps.map((step) => (step === steps.at(-1) ? { ...step, stays: `The ${subject} stays ${state}.` } : step));
  });
}
