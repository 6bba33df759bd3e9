import { isPlanTarget, type PlanAspect } from '../access/plan-aspects.ts';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { PolicyVerdict, RefusedPart } from '../core/people/policy.ts';
import type { Plan, PlanTarget } from '../core/plans/plan.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { inPieces } from '../core/text/folded.ts';
import { nameGuests, numberGuests } from '../core/text/say-once.ts';

const MAX_DANGERS = 4;
/** Beyond this length, refused guests go by their numbers, so that all fit on the card. */
const LONGEST_NAMES = 1500;

interface Refusal {
  readonly plan: Plan;
  readonly action: string;
  readonly refused: PlanAspect;
  /** What was refused has more risk than the command. */
  readonly isRaised: boolean;
  readonly label: (guest: ChangedGuest) => string;
}

/** Says which guest and which effect a refusal is about, where that is not simply what the person asked for. */
export function describeRefusedPart({
  plan,
  action,
  refused,
  isRaised,
  label,
}: Refusal): Omit<RefusedPart, 'why'> | undefined {
  const { guest } = refused;
  if (refused.resource.type === 'Node' && (refused.action !== action || plan.target.kind !== 'node'))
    return { lines: [`For ${refused.resource.node} it counts as ${refused.action.replace('.', ' ')}.`] };
  if (!guest) return undefined;
  if (refused.becomes)
    return { lines: [`This change would loosen a rule for ${label(guest)}, so that rule holds for it too.`] };
  if (refused.action === action) {
    if (isPlanTarget(plan, guest)) return undefined;
    return { lines: [`The plan also changes ${label(guest)}.`] };
  }
  const countsAs = `it counts as ${refused.action.replace('.', ' ')} (${refused.context.risk}).`;
  if (!isRaised) return { lines: [`For ${label(guest)} ${countsAs}`] };
  // Nobody expects this risk of the command, and no card of the plan is there to explain it. So the refusal does.
  const { command, guests = [], risks, forSome } = plan;
  const hasSameEffect = (other: ChangedGuest) =>
    other.vmid === guest.vmid || other.actions.some((effect) => effect.action === refused.action);
  const affected = guests.filter(hasSameEffect);
  const theirDangers = risks.filter(({ vmid }) => affected.some((other) => other.vmid === vmid));
  // A danger that has a short form is the one that raises the risk, or says what to do about it.
  const briefFirst = theirDangers.toSorted((a, b) => Number(a.brief === undefined) - Number(b.brief === undefined));
  const dangers = [...new Set(briefFirst.map(({ brief, says }) => brief ?? says))];

  const visible = affected.filter(({ isHidden }) => !isHidden);
  const subject = visible.length > 1 ? `${visible.length} guests` : label(visible[0] ?? guest);
  let heading = `For ${subject} ${countsAs}`;
  if (dangers.length > 0) heading += ' If it ran:';
  const lines = [heading, ...dangers.slice(0, MAX_DANGERS)];
  if (dangers.length > MAX_DANGERS) lines.push(`… and ${dangers.length - MAX_DANGERS} more.`);

  if (forSome === undefined) return { lines };
  return { lines, others: guests.filter((other) => !hasSameEffect(other)).map(({ vmid }) => ({ command, vmid })) };
}

interface JudgedMember {
  readonly command: string;
  readonly target: Pick<PlanTarget, 'vmid' | 'name'>;
  readonly verdict: PolicyVerdict | undefined;
}

/** Names every guest of several that would be refused alone, with its rule. */
export function refusalOfMembers(members: readonly JudgedMember[]): PolicyVerdict | undefined {
  const refused = members.flatMap(({ target, verdict }) =>
    verdict?.answer === 'denied' ? [{ ...target, verdict }] : [],
  );
  if (refused.length === 0) return undefined;
  const list = nameGuests(refused).length > LONGEST_NAMES ? numberGuests : nameGuests;
  const lines = [...Map.groupBy(refused, ({ verdict }) => verdict.why)]
    .flatMap(([why, same]) => inPieces(`${list(same)}: ${why}`))
    .map(cardTextAsString);
  const others = members
    .filter(({ verdict }) => verdict?.answer !== 'denied')
    .map(({ command, target }) => ({ command, vmid: Number(target.vmid) }));
  return {
    answer: 'denied',
    needs: [],
    policies: [...new Set(refused.flatMap(({ verdict }) => verdict.policies))],
    why: lines.join(' '),
    part: { lines, why: '', others },
    ...(refused.every(({ verdict }) => verdict.unpermitted) && { unpermitted: true }),
  };
}
