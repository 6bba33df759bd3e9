import { checkOptions } from '../commands/parse.ts';
import { ownOptionName } from '../commands/unknown-option.ts';
import { adviceOf, nextStep } from '../core/alerts/advice.ts';
import { canonicalJson } from '../core/basics/json.ts';
import { HOUR, MINUTE, toMs } from '../core/basics/time-units.ts';
import type { CardText, CardTextPart, CommandOffer } from '../core/chat/card.ts';
import { type Clock, hasElapsed } from '../core/clock.ts';
import type { CardWithOffers, ChangeCommand, Command } from '../core/commands/command.ts';
import { Failed, type PlainFailure, plainFailure } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import { cardText, cardTextParts, isCommandPart } from '../core/text/card-text.ts';
import { inDetails } from '../core/text/folded.ts';
import { isKeepOffOrder, quoted } from '../core/text/parts.ts';
import { within } from '../core/waiting/within.ts';
import type { ClusterSetups } from './cluster-setups.ts';

/** An offer is checked by making the plan of its command and dropping it, so no card has rules of its own. */

type Use = Pick<CommandOffer, 'command' | 'options' | 'plansSlowly'> & {
  /** Its guest is planned as one of several, which are left out more readily than one that is named alone. */
  readonly isAmongSeveral?: true;
};
type MakePlan = (
  command: ChangeCommand,
  values: Readonly<Record<string, unknown>>,
  cluster: string,
) => Promise<unknown>;

/** An offer also `stands` where nothing is known against it. Pressing it then says what is wrong. */
export type OfferVerdict = 'stands' | 'pending' | PlainFailure;
export type JudgeOffer = (use: Use) => OfferVerdict;
type CheckResult = 'stands' | 'unanswered' | PlainFailure;

export interface OfferChecksParts {
  readonly commands: ReadonlyMap<string, Command>;
  readonly setups: Pick<ClusterSetups, 'obstacle'>;
  /** It plans for nobody in particular. Who may do what is judged when the button is pressed. */
  readonly plan: MakePlan;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
}

/** The pause between two checks doubles for as long as the verdict stays. */
const FIRST_PAUSE_MS = toMs(9);
const LONGEST_PAUSE_MS = toMs(5 * MINUTE);
const FORGET_AFTER_MS = toMs(HOUR);
/** A cluster in trouble must not be flooded with plans, and a new offer must get its turn. */
const MAX_AT_ONCE = 6;
const MAX_REPEATS_AT_ONCE = 4;
/** No answer to a person waits longer for its buttons, in real time. */
const LONGEST_WAIT_MS = toMs(1);
const LONGEST_WAIT_OF_REFUSAL_MS = toMs(15);
/** It stands for the words that a person will type into the form of a button. */
const TYPED_LATER = 'typed later into the form';

interface Checked {
  readonly verdict: OfferVerdict;
  readonly at: number;
  readonly pauseMs: number;
}

const keyOf = ({ command, options, isAmongSeveral }: Use): string =>
  canonicalJson([command, options, isAmongSeveral ?? false]);

export class OfferChecks {
  readonly #parts: OfferChecksParts;
  readonly #checked = new Map<string, Checked>();
  readonly #underWay = new Map<string, { readonly cluster: string; readonly done: Promise<void> }>();

  constructor(parts: OfferChecksParts) {
    this.#parts = parts;
  }

  /** The judge answers at once with the last verdict, and checks in the background. Alerts are drawn every few seconds. */
  judgeFor(cluster: string, alert: string): JudgeOffer {
    return (use) => {
      if (!this.#commandOf(use)) return 'stands';
      const key = `${alert} ${keyOf(use)}`;
      const last = this.#checked.get(key);
      const isDue = !this.#underWay.has(key) && (!last || hasElapsed(last.pauseMs, last.at, this.#parts.clock.now()));
      const busy = [...this.#underWay.values()].filter((check) => check.cluster === cluster).length;
      if (isDue && busy < (last ? MAX_REPEATS_AT_ONCE : MAX_AT_ONCE)) {
        const done = this.#check(cluster, use, this.#parts.plan).then((result) => this.#remember(key, result));
        this.#underWay.set(key, { cluster, done });
      }
      return last?.verdict ?? 'pending';
    };
  }

  /** An answer is drawn only once. So it waits a moment, and keeps a button whose obstacle ends by itself. */
  async screenAnswer<C extends CardWithOffers>(cluster: string, card: C, plan: MakePlan): Promise<C> {
    const uses = usesOn(card).filter((use) => this.#commandOf(use));
    if (uses.length === 0) return card;
    const refusals = new Map<string, PlainFailure>();
    const checks = [...new Map(uses.map((use) => [keyOf(use), use]))].map(async ([key, use]) => {
      const verdict = await this.#check(cluster, use, plan);
      if (typeof verdict === 'object' && !verdict.passesWithin) refusals.set(key, verdict);
    });
    await waitBriefly(checks);
    return withoutRefusedOffers(card, (use) => refusals.get(keyOf(use)) ?? 'stands');
  }

  /**
   * A refusal must show a way that works now, so it waits for its checks, and keeps no button that would be refused. The
   * asides of its next step go with their buttons.
   */
  async screenRefusal(cluster: string, refusal: Failed, plan: MakePlan): Promise<Failed> {
    const refused = new Set<string>();
    const checks = refusal.offers.map(async (offer) => {
      if (typeof (await this.#check(cluster, offer, plan)) === 'object') refused.add(keyOf(offer));
    });
    await within(LONGEST_WAIT_OF_REFUSAL_MS, Promise.all(checks));
    if (refused.size === 0) return refusal;
    const stays = (part: CardTextPart) => !(isCommandPart(part) && part.isAside && refused.has(keyOf(part)));
    const { failure } = refusal;
    const [why, next] = [cardTextParts(failure.why).filter(stays), cardTextParts(failure.next).filter(stays)];
    const offers = refusal.offers.filter((offer) => !refused.has(keyOf(offer)));
    return new Failed({ ...failure, why, next }, { cause: refusal.cause, offers });
  }

  /** Gives the checks under way a moment to end, and resolves whether they have. They change nothing. */
  async settled(): Promise<boolean> {
    await waitBriefly([...this.#underWay.values()].map(({ done }) => done));
    return this.#underWay.size === 0;
  }

  #commandOf(use: Use): ChangeCommand | undefined {
    const command = this.#parts.commands.get(use.command);
    return command && 'plan' in command && !(command.plansSlowly || use.plansSlowly) ? command : undefined;
  }

  async #check(cluster: string, use: Use, plan: MakePlan): Promise<CheckResult> {
    const { log, setups } = this.#parts;
    const command = this.#commandOf(use);
    try {
      // Fitting the card to the set-up replaces such an offer with the way by hand.
      if (!command || (await setups.obstacle(cluster, command))) return 'stands';
      const given = Object.entries(use.options).map(([name, text]) => [
        ownOptionName(command, name),
        text || TYPED_LATER,
      ]);
      const values = checkOptions({ command, options: Object.fromEntries(given) }, '');
      await plan(command, use.isAmongSeveral ? { ...values, vmid: [values['vmid']] } : values, cluster);
    } catch (error) {
      if (!(error instanceof Failed))
        log.warn({ command: use.command, error: String(error) }, 'a button was not checked');
      else return resultOf(plainFailure(error.failure));
    }
    return 'stands';
  }

  #remember(key: string, result: CheckResult): void {
    const at = this.#parts.clock.now();
    const last = this.#checked.get(key);
    // A cluster that falls silent has lifted no obstacle, so a withdrawn button stays away.
    const verdict = result === 'unanswered' ? (last?.verdict ?? 'stands') : result;
    const isSame = last && (last.verdict === 'stands') === (verdict === 'stands');
    // Whoever has lifted a lock or brought a node back waits for the button.
    const endsSoon =
      typeof verdict === 'object' &&
      (result === 'unanswered' || verdict.kind === 'no-quorum' || verdict.passesWithin !== undefined);
    const pauseMs = isSame && !endsSoon ? Math.min(2 * last.pauseMs, LONGEST_PAUSE_MS) : FIRST_PAUSE_MS;
    this.#checked.set(key, { verdict, at, pauseMs });
    this.#underWay.delete(key);
    for (const [other, checked] of this.#checked) if (at - checked.at > FORGET_AFTER_MS) this.#checked.delete(other);
  }
}

/** Input that is missing is asked of the person, and a question without an answer says nothing about the command. */
function resultOf(failure: PlainFailure): CheckResult {
  const { kind, sent = 'refused' } = failure;
  if (kind === 'bad-input') return 'stands';
  return sent === 'refused' ? failure : 'unanswered';
}

const waitBriefly = (work: readonly Promise<unknown>[]) => within(LONGEST_WAIT_MS, Promise.all(work));

/** A command that opens a next step, or is an aside in it, is for now. Any other may depend on what comes before it. */
function usesOn({ offers = [], lines = [] }: CardWithOffers): readonly Use[] {
  const inSteps = lines.flatMap((line) => {
    const parts = cardTextParts(adviceOf(line)?.says ?? []).filter((part) => part !== '');
    return parts.filter(isCommandPart).filter((part) => part.isAside || part === parts[0]);
  });
  return [...offers, ...inSteps];
}

/** Takes away what would be refused, and says why. A pending offer stays, since its button may be the urgent one. */
export function withoutRefusedOffers<C extends CardWithOffers>(card: C, judge: JudgeOffer): C {
  const refusals = new Map<string, Refusal>();
  for (const use of usesOn(card)) {
    const verdict = judge(use);
    if (typeof verdict !== 'string') refusals.set(keyOf(use), describeRefusal(use, verdict));
  }
  if (refusals.size === 0) return card;
  const unsaid = new Set(refusals.values().map(inOneLine));
  const reword = (line: CardText): CardText[] => {
    if (typeof line === 'string') return [line];
    const parts: CardTextPart[] = [];
    let isRefused = false;
    for (const part of line) {
      const refusal = isCommandPart(part) && refusals.get(keyOf(part));
      if (!refusal) parts.push(part);
      if (!refusal || (isCommandPart(part) && part.isAside)) continue;
      isRefused = true;
      unsaid.delete(inOneLine(refusal));
      // A step that leads up to a refused command gives way to its remedy.
      if (refusal.remedy && adviceOf(line) && part === line.findLast(Boolean))
        return [
          ...refusal.why.map((why) => [quoted(`${why}.`)]),
          nextStep({ id: 'remedy', says: [quoted(refusal.remedy)], needs: [] }),
        ];
      parts.push(quoted(`${refusal.subject} (not possible now: ${refusal.reason})`));
    }
    // A side remark is no use without its command, so it goes to Details with the reason, as a button does.
    return [isRefused && !adviceOf(line) && !isKeepOffOrder(line) ? inDetails(parts) : parts];
  };
  return {
    ...card,
    offers: card.offers?.filter((offer) => !refusals.has(keyOf(offer))),
    lines: card.lines?.flatMap(reword),
    details: [...(card.details ?? []), ...[...unsaid].map((reason) => cardText`${quoted(reason)}`)],
  };
}

type Refusal = ReturnType<typeof describeRefusal>;

function describeRefusal({ command, options }: Use, { why, next, needs, rootLines }: PlainFailure) {
  const subject = [command, options['vmid'] ?? options['job'] ?? options['node'] ?? []].flat().join(' ');
  // A step that may need a node could go against an order to keep that node off.
  const safeNext = needs?.length === 0 ? next : undefined;
  const remedy = rootLines === undefined ? safeNext : `type ${subject} for the lines that root can use`;
  const cause = why.replace(/\.$/gm, '');
  const reason = cause.replaceAll('\n', '; ') + (remedy ? `. Instead, ${remedy}` : '');
  return { subject, reason, why: `${subject} is not possible now: ${cause}`.split('\n'), remedy };
}

const inOneLine = ({ subject, reason }: Refusal): string => `${subject} is not possible now: ${reason}`;
