import type { PlanChange } from '../../../src/core/changes/change.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { Around } from '../../support/commands/call-command.ts';
import type { FakeGuest, FakeWorld } from '../../support/commands/fake-cluster-reader.ts';

/** How to bring the danger of one check into a world: see dangers/README.md. */
export interface Danger {
  /** `false`: this change cannot meet the danger, as a guest that the run makes cannot be locked. */
  arrange(scenario: Scenario): Around | false | undefined;
  /** Found in the refusal, or in a danger, fact or action that the check adds. */
  readonly said: RegExp;
}

interface Scenario {
  readonly world: FakeWorld;
  readonly around: Around;
  /** As it was made while the danger was not there. */
  readonly plan: Plan;
  /** One of its changes that the check looks at. */
  readonly change: PlanChange;
  /** The guest of that change; there is none where the run makes it. */
  readonly guest: FakeGuest | undefined;
}

export function changeGuest(world: FakeWorld, vmid: number, change: Partial<FakeGuest>): void {
  world.guests = world.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...change } : guest));
}

/** Changes what the backup holds that the change restores. */
export function changeBackup(
  { change, world }: Scenario,
  holds: NonNullable<FakeWorld['archived']>[string],
): false | undefined {
  if (!('backup' in change) || change.backup === undefined) return false;
  world.archived = { ...world.archived, [change.backup]: { ...world.archived?.[change.backup], ...holds } };
}

export const isRecovery = ({ command }: Plan): boolean => command.endsWith(' recover');

/** A VM goes on running while it moves, and nobody depends on a guest that the run makes. */
export function isInterrupted({ change, guest }: Scenario): boolean {
  if (!('vmid' in change)) return true;
  return guest !== undefined && !(change.kind === 'move' && guest.type === 'qemu');
}

export const SET_PRIVILEGES = [
  'VM.Config.CPU',
  'VM.Config.Options',
  'VM.Config.Network',
  'VM.Allocate',
  'Pool.Allocate',
  'Pool.Audit',
];
