import type { CommandOffer } from '../chat/card.ts';
import { LINE_PIECE } from '../chat/card-limits.ts';
import type { Guest } from '../cluster/guests.ts';
import { Failed, type Failure, failure, plainFailure } from '../failure.ts';
import type { Plan } from '../plans/plan.ts';
import { type GuestWithCommand, offerForOthers } from '../plans/some-guests.ts';
import { guestLabel } from '../pve/guest-label.ts';
import { cardText, cardTextAsString } from '../text/card-text.ts';
import { capitalize, countOf } from '../text/format.ts';
import { sayOnce } from '../text/say-once.ts';

/** These functions word the title and the refusal of a request for several guests. */

type OfGuest = { readonly guest: Pick<Guest, 'type' | 'vmid' | 'name'> };
export type PlannedGuest = OfGuest & { readonly plan: Plan };
export type RefusedGuest = OfGuest & { readonly failure: Failure };

/** Some verbs have two words, such as `Shut down`. */
const VERB = /^\S*(?: (?:down|up|aside|off)\b)?/;

/** Keeps what the titles of all guests say: `Move 3 guests to ovh3`, also where they come from different nodes. */
export function jointTitle(planned: readonly PlannedGuest[]): string {
  const titles = planned.map(({ guest, plan }) => {
    // A recovery takes the name from the guest's config, since the list may have none or a wrong one.
    const label = guestLabel(plan.recovery ? { ...guest, name: plan.target.name } : guest);
    const [before = '', after = ''] = plan.title.replace(/(?<=replication) \d+-\d+:/, ' of').split(label);
    return { whole: plan.title, before, clauses: after.split(/(?=[:,] | (?:on|from|to) )/) };
  });
  const [first, ...others] = titles;
  if (!first || others.length === 0) return first?.whole ?? '';
  const verbs = new Set(titles.map(({ before }) => VERB.exec(before)?.[0].toLowerCase()));
  const beginAlike = others.every(({ before }) => before === first.before);
  const beginning = beginAlike ? first.before : `${capitalize([...verbs].join(' or '))} `;
  const common = first.clauses.filter((clause) => others.every(({ clauses }) => clauses.includes(clause)));
  return `${beginning}${countOf(planned.length, 'guest')}${common.join('')}`;
}

export const isLeftOut = ({ needless, sparesOthers }: Failure): boolean => Boolean(needless ?? sparesOthers);

/** The guest's line of the plan then has the way on, and the other guests go ahead. */
export function asLeftOut(error: Failed): Failed {
  const { kind, what, why, next, rootLines, otherwise = cardText`Next: ${next}` } = error.failure;
  const whole = rootLines === undefined ? { why: cardText`${why}. ${otherwise}` } : { why, rootLines };
  return new Failed(failure(kind, { what, ...whole, next: '', sparesOthers: true }), { cause: error });
}

/** Says each reason once, with all the guests that have it, in lines that no chat cuts. */
export function describeReasons(unplanned: readonly RefusedGuest[]): readonly string[] {
  const byState = Map.groupBy(unplanned, ({ failure }) => (isLeftOut(failure) ? 'Left out' : 'Refused'));
  const reasons = (['Refused', 'Left out'] as const).flatMap((state) => {
    const texts = (byState.get(state) ?? []).map(({ guest, failure }) => ({
      guest,
      says: plainFailure(failure).why.replace(/:\n/, ': ').replaceAll('\n', '; '),
    }));
    // Without a total, guests are named even where all have the same reason.
    const lines = sayOnce(texts, Number.POSITIVE_INFINITY);
    return lines.flatMap((line) => `${state}: ${cardTextAsString(line)}`.match(LINE_PIECE) ?? []);
  });
  // Each stays whole, so that it can be copied.
  const forRoot = unplanned.flatMap(({ guest, failure: { rootLines } }) =>
    rootLines === undefined ? [] : `For ${guestLabel(guest)}, ${rootLines}`,
  );
  return [...reasons, ...forRoot];
}

/** Some guests of a request would be refused, and the others would not. */
export class GuestsRefused extends Failed {
  readonly #others: readonly GuestWithCommand[];
  constructor(value: Failure, others: readonly GuestWithCommand[]) {
    super(value);
    this.#others = others;
  }

  /** Offers the same request for the others. That takes the options as they were typed, which planning does not know. */
  offersFor(typed: Readonly<Record<string, string>>): readonly CommandOffer[] {
    return offerForOthers(this.#others, typed);
  }
}

export function jointRefusal(unplanned: readonly RefusedGuest[], planned: readonly PlannedGuest[]): Failed {
  const all = countOf(unplanned.length + planned.length, 'guest');
  // A lack of quorum is not about any guest.
  const ofCluster = unplanned.find(({ failure }) => failure.kind === 'no-quorum')?.failure.why;
  const why = ofCluster ?? describeReasons(unplanned).join('\n');
  const refused = unplanned.filter(({ failure }) => !failure.needless);
  const decisive = refused.filter(({ failure }) => !isLeftOut(failure));
  // An answer that is missing decides the kind, since planning then waits longer for it.
  const main = refused.find(({ failure }) => failure.kind === 'unavailable') ?? decisive[0] ?? refused[0];
  if (!main) return new Failed(failure('conflict', { what: `Nothing to do for ${all}`, why, next: '' }));
  const what = `Nothing was done: ${refused.length} of ${all} would be refused`;
  const hasOneRemedy = decisive.every(({ failure }) => plainFailure(failure).next === plainFailure(main.failure).next);
  const next = hasOneRemedy ? main.failure.next : cardText`for ${guestLabel(main.guest)}, ${main.failure.next}`;
  const others = planned.map(({ guest, plan }) => ({ command: plan.command, vmid: guest.vmid }));
  return new GuestsRefused(failure(main.failure.kind, { ...main.failure, what, why, next }), others);
}
