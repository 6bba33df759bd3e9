import type { CardText, CommandOffer } from '../chat/card.ts';
import { LINE_PIECE } from '../chat/card-limits.ts';
import type { Guest } from '../cluster/guests.ts';
import { Failed, type Failure, failure, plainFailure } from '../failure.ts';
import type { LeftOutGuest } from '../plans/left-out.ts';
import type { Plan } from '../plans/plan.ts';
import { type GuestWithCommand, offerForOthers } from '../plans/some-guests.ts';
import { guestLabel } from '../pve/guest-label.ts';
import { cardText, cardTextAsString, joinLines } from '../text/card-text.ts';
import { codeBlock, inDetails } from '../text/folded.ts';
import { capitalize, countOf } from '../text/format.ts';
import { guestPart } from '../text/parts.ts';
import { sayOnce } from '../text/say-once.ts';
import { namesOfGuests } from '../text/stated.ts';

/** These functions word the title and the refusal of a request for several guests. */

type OfGuest = { readonly guest: Pick<Guest, 'type' | 'vmid' | 'name'> & Partial<Pick<Guest, 'node'>> };
export type PlannedGuest = OfGuest & { readonly plan: Plan };
export type RefusedGuest = OfGuest & { readonly failure: Failure };

/** Some verbs have two words, such as `Shut down`. */
const VERB = /^\S*(?: (?:down|up|aside|off)\b)?/;

/** Keeps what the titles of all guests say: `Move 3 guests to ovh3`, also where they come from different nodes. */
export function jointTitle(planned: readonly PlannedGuest[], leftOut: readonly LeftOutGuest[] = []): string {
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
  const plans = planned.map(({ plan }) => plan);
  // Whoever approves a recovery must see at once that it does not bring every guest back.
  const down = plans.some(({ recovery }) => recovery) ? leftOut.filter(({ needless }) => !needless).length : 0;
  const count = down > 0 ? `${planned.length} of ${planned.length + down} guests` : countOf(planned.length, 'guest');
  const offNode = common.join('') === '' ? offNodeOfPlans(plans) : undefined;
  return `${beginning}${count}${offNode ? ` of ${offNode} on other nodes` : common.join('')}`;
}

/** The one node that must be off for these plans, if there is one. */
export function offNodeOfPlans(plans: readonly Pick<Plan, 'steps'>[]): string | undefined {
  const [node, other] = new Set(plans.flatMap(({ steps }) => steps.flatMap(({ whileOff }) => whileOff?.node ?? [])));
  return other === undefined ? node : undefined;
}

export const isLeftOut = ({ needless, sparesOthers }: Failure): boolean => Boolean(needless ?? sparesOthers);

/** The guest's line of the plan then has the way on, and the other guests go ahead. */
export function asLeftOut(error: Failed): Failed {
  const { kind, what, why, next, needs, isLeftToHa, rootLines, otherwise = cardText`Next: ${next}` } = error.failure;
  const { brief = cardTextAsString(why) } = error.failure;
  const whole = rootLines === undefined ? { why: cardText`${why}. ${otherwise}` } : { why, rootLines };
  const rest = { brief, next: '', sparesOthers: true, ...(isLeftToHa && { isLeftToHa }) } as const;
  return new Failed(failure(kind, { what, ...whole, ...rest, awaits: needs === 'any' ? undefined : needs }), {
    cause: error,
  });
}

export function asLeftOutGuest({ guest: { type, vmid, name, node }, failure }: RefusedGuest): LeftOutGuest {
  const { awaits = [], brief, isLeftToHa, needless, rootLines } = failure;
  const why = plainFailure(failure).why.replace(/:\n/, ': ').replaceAll('\n', '; ');
  return { type, vmid, name, why, nodes: [...(node ? [node] : []), ...awaits], brief, isLeftToHa, needless, rootLines };
}

/** Says each reason once, with all the guests that have it, in lines that no chat cuts. */
function describeReasons(state: 'Refused' | 'Left out', guests: readonly LeftOutGuest[]): readonly string[] {
  // Without a total, guests are named even where all have the same reason.
  const lines = sayOnce(
    guests.map((guest) => ({ guest, says: guest.why })),
    Number.POSITIVE_INFINITY,
  );
  return lines.flatMap((line) => `${state}: ${cardTextAsString(line)}`.match(LINE_PIECE) ?? []);
}

/** The notes of a plan about these guests. Root's lines stay whole, so that they can be copied. */
export const describeLeftOut = (leftOut: readonly LeftOutGuest[] = []): readonly string[] => [
  ...describeReasons('Left out', leftOut),
  ...leftOut.flatMap((guest) => (guest.rootLines === undefined ? [] : `For ${guestLabel(guest)}, ${guest.rootLines}`)),
];

/** For a card that shows the guests which are left out in its own way. */
export function notesBesideLeftOut({ leftOut, notes = [] }: Pick<Plan, 'leftOut' | 'notes'>): readonly string[] {
  const said = new Set(describeLeftOut(leftOut));
  return notes.filter((note) => !said.has(note));
}

export function rootBlocksOfGuest(guest: LeftOutGuest): readonly CardText[] {
  const [, place, line] = /^(.*?): (.*)$/s.exec(guest.rootLines ?? '') ?? [];
  if (place === undefined || line === undefined) return [];
  return [codeBlock(cardText`# For ${guestPart(guest, guestLabel(guest))}, ${place}:`, line)];
}

function describeRefusals(unplanned: readonly RefusedGuest[]): CardText {
  const { refused = [], leftOut = [] } = Object.groupBy(unplanned, (one) =>
    isLeftOut(one.failure) ? 'leftOut' : 'refused',
  );
  const guests = leftOut.map(asLeftOutGuest);
  const reasons = describeReasons('Left out', guests);
  const blocks = unplanned.map(asLeftOutGuest).flatMap(rootBlocksOfGuest);
  // Each such reason has its own way on, and a card has only one step.
  const areFolded = reasons.length > 1 && guests.some(({ brief }) => brief !== undefined);
  const names = cardText`Left out: ${namesOfGuests(guests)}. Details says why, and what can be done.`;
  return joinLines([
    ...describeReasons('Refused', refused.map(asLeftOutGuest)),
    ...(areFolded ? [names, ...reasons.map(inDetails)] : reasons),
    ...(blocks.length > 0 && !areFolded ? ['Details has the lines with which root can do it.'] : []),
    ...blocks,
  ]);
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
  const why = ofCluster ?? describeRefusals(unplanned);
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
