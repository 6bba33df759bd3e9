import type { People } from '../../access/people.ts';
import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import type { ButtonVerb } from '../../core/store/store.ts';
import { excludedApprovers } from '../approvers.ts';
import type { EmergencyOverride } from '../emergency-override.ts';
import type { Planning } from '../planning.ts';

export interface RefusedButtonsParts {
  readonly people: Pick<People, 'possibleClickers'>;
  readonly planning: Pick<Planning, 'mayDecide'>;
  readonly override: Pick<EmergencyOverride, 'refusalWithoutAlertChannel'>;
}

const DECISIONS = ['approve', 'deny', 'break-glass'] as const;

/** Policies may depend on the clock, and the card stays until the request expires. They are asked about each hour, and at least so often. */
const SAMPLED_TIMES = 4;

/** Finds the buttons of a waiting request that would refuse whoever presses them in that place, now and until it expires. */
export function buttonsRefusedToAll(
  request: RequestRecord,
  place: ChatPlace,
  now: number,
  { override, people, planning }: RefusedButtonsParts,
): ReadonlySet<ButtonVerb> {
  const remainingMs = Math.max(0, request.expiresAt - now);
  const length = Math.max(SAMPLED_TIMES, Math.ceil(remainingMs / toMs(HOUR)));
  const times = Array.from({ length }, (_, n) => now + (remainingMs * n) / length);
  const everybody = people.possibleClickers;
  const somebodyMay = (verb: (typeof DECISIONS)[number]): boolean => {
    if (verb === 'break-glass' && override.refusalWithoutAlertChannel(request.cluster)) return false;
    const except = verb === 'approve' ? excludedApprovers(request) : [];
    const others = everybody.filter(({ id }) => !except.includes(id));
    // A second factor is assumed, since somebody who lacks one is shown how to get it.
    return times.some((at) =>
      others.some((person) => planning.mayDecide(verb, request, person, place, true, at).answer !== 'denied'),
    );
  };
  return new Set(DECISIONS.filter((verb) => !somebodyMay(verb)));
}
