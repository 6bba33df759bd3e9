import { isTarget, type PlanAspect } from '../access/plan-questions.ts';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { Plan } from '../core/plan.ts';
import type { RefusedPart } from '../core/policy.ts';

const MOST_DANGERS = 4;

interface Refusal {
  readonly plan: Plan;
  /** The action of the command. */
  readonly action: string;
  readonly refused: PlanAspect;
  /** What was refused has more risk than the command. */
  readonly isRaised: boolean;
  readonly label: (guest: ChangedGuest) => string;
}

/** Which guest and which effect a refusal is about, where that is not what was asked for in so many words. */
export function refusedPart({ plan, action, refused, isRaised, label }: Refusal): Omit<RefusedPart, 'why'> | undefined {
  const { guest } = refused;
  if (!guest) return undefined;
  if (refused.action === action)
    return isTarget(plan, guest) ? undefined : { lines: [`It also changes ${label(guest)}.`] };
  const countsAs = `it counts as ${refused.action.replace('.', ' ')} (${refused.context.risk}).`;
  if (!isRaised) return { lines: [`For ${label(guest)} ${countsAs}`] };
  // Nobody expects that of this command, and no card is there to say why.
  const { guests = [], risks, forSome } = plan;
  const isAlike = (other: ChangedGuest) =>
    other.vmid === guest.vmid || other.actions.some((effect) => effect.action === refused.action);
  const alike = guests.filter(isAlike);
  const rest = guests.filter((other) => !isAlike(other)).map(({ vmid }) => vmid);
  const own = risks.filter(({ vmid }) => alike.some((other) => other.vmid === vmid));
  // What has a short form is what raises the risk, or says what to do about it.
  const briefFirst = own.toSorted((a, b) => Number(a.brief === undefined) - Number(b.brief === undefined));
  const dangers = [...new Set(briefFirst.map(({ brief, says }) => brief ?? says))];
  const seen = alike.filter(({ isHidden }) => !isHidden);
  const who = seen.length > 1 ? `${seen.length} guests` : label(seen[0] ?? guest);
  return {
    lines: [
      `For ${who} ${countsAs}${dangers.length > 0 ? ' If it ran:' : ''}`,
      ...dangers.slice(0, MOST_DANGERS),
      ...(dangers.length > MOST_DANGERS ? [`… and ${dangers.length - MOST_DANGERS} more.`] : []),
    ],
    ...(forSome !== undefined && rest.length > 0 ? { instead: `${forSome}${rest.join(',')}` } : {}),
  };
}
