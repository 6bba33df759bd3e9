import { knownChanges } from '../changes/known-changes.ts';
import { formatWholeDuration } from '../text/format.ts';
import type { Plan } from './plan.ts';
import type { RequestRecord } from './request.ts';

/** The id of the one person whom a plan names. In a plan about one guest, only the intent has it. */
export function personOfPlan(plan: Plan): string | undefined {
  const { intent, target } = plan.members?.[0] ?? plan;
  const person: unknown = target.kind === 'person' ? target.id : Reflect.get(intent, 'person');
  return typeof person === 'string' ? person : undefined;
}

function peopleLetIn(plan: Plan): readonly string[] {
  return [...new Set(knownChanges({ plan }).flatMap((change) => ('givenTo' in change && change.givenTo) || []))];
}

/**
 * The options with which anybody can ask for the same people again. As they were typed, `me` or a missing `person:` would
 * mean whoever repeats them, and a mention would mean nobody on the other chat.
 */
export function optionsForAnybody({ options, plan }: RequestRecord): RequestRecord['options'] {
  if (!('person' in options || plan.guests?.some(({ isNew }) => isNew))) return options;
  const person = personOfPlan(plan) ?? peopleLetIn(plan).join(',');
  // The default length of access to a new container depends on who asks, too.
  const seconds: unknown = Reflect.get(plan.intent, 'access')?.leaseSeconds;
  const length = typeof seconds === 'number' && {
    for: options['for'] ?? formatWholeDuration(seconds).replaceAll(' ', ''),
  };
  return person ? { ...options, ...length, person } : options;
}
