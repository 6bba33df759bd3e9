import { makeCheckedPlan } from '../core/changes/checked-plan.ts';
import { makeJointPlan } from '../core/changes/joint-plan.ts';
import type { Guest } from '../core/cluster/cluster.ts';
import type { ChangeCommand, PlanContext } from '../core/commands/command.ts';
import { commandForKind, findSelectedGuests } from '../core/commands/guest-selection.ts';
import { fail } from '../core/failure.ts';
import type { Plan } from '../core/plans/plan.ts';
import type { PlanningParts } from './plan-facts/plan-context.ts';

/** The guests for which a plan was made, which may be fewer than were selected. */
export const plannedVmids = (plan: Plan): readonly number[] =>
  (plan.members ?? [plan]).flatMap(({ target }) => target.vmid ?? []);

/** Makes a joint plan for several guests, and otherwise the command's own. Planning again keeps the earlier guests. */
export async function planForGuests(
  command: ChangeCommand,
  values: Readonly<Record<string, unknown>>,
  context: PlanContext,
  { checks, registry }: Pick<PlanningParts, 'checks' | 'registry'>,
): Promise<Plan> {
  const commandFor = ({ type }: Guest) => {
    const own = registry.commands.get(commandForKind(command.name, type));
    if (!own || !('plan' in own)) throw new Error(`${command.name} has no twin for ${type}`);
    return own;
  };
  const parts = (await command.splitByGuest?.(values, context)) ?? [];
  const split = parts.map((one) => ({ ...one, command: commandFor(one.guest) }));
  if (split.length > 0) return makeJointPlan(split, context, checks);
  const terms = context.previous?.members ? plannedVmids(context.previous).map(String) : values['vmid'];
  if (!command.severalGuests || !Array.isArray(terms)) return makeCheckedPlan(command, values, context, checks);
  context.everything.readAhead?.();
  const members = (await findSelectedGuests(terms, context.reader, command)).map((guest) => ({
    command: commandFor(guest),
    values: { ...values, vmid: String(guest.vmid) },
    guest,
  }));
  if (command.action.endsWith('.recover') && values['seen'] && !context.previous)
    await assertOneNodeIsOff(members, context);
  return makeJointPlan(members, context, checks);
}

/** A node that is up needs no proof. HA may have moved a guest there, away from its disks. */
async function assertOneNodeIsOff(
  members: readonly { readonly guest: Guest }[],
  { everything }: PlanContext,
): Promise<void> {
  const up = (await everything.nodes()).filter(({ online }) => online).map(({ name }) => name);
  const nodes = [...new Set(members.map(({ guest }) => guest.node))].filter((node) => !up.includes(node));
  if (nodes.length < 2) return;
  const why = `The guests are on ${nodes.join(' and ')}, and seen: is the proof for one node`;
  fail('bad-input', { what: 'Nothing was done', why, next: 'make one request for each node' });
}
