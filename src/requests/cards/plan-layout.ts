import type { Card, CardFact, CardText, Tone } from '../../core/chat/card.ts';
import type { PlanPreview } from '../../core/commands/command.ts';
import { type Danger, rankOf, worstFirst } from '../../core/plans/dangers.ts';
import { type RequestRecord, requesterReason } from '../../core/plans/request.ts';
import { cardText, cardTextAsString, DANGER_MARK, mapCardTextWords } from '../../core/text/card-text.ts';
import { inPieces } from '../../core/text/folded.ts';
import { verbatim } from '../../core/text/parts.ts';
import { truncate } from '../../core/text/untrusted.ts';

/** Every plan has this one layout: what will happen, what can hurt, what else decides, and the rest under Details. */

type Layout = Required<Pick<Card, 'tone' | 'lines' | 'details'>>;

interface Surroundings {
  /** The lines about other runs on the same guest. */
  readonly rivals?: readonly string[] | undefined;
  /** The lines that name the site policies which read a changed label. */
  readonly labelChanges?: readonly string[] | undefined;
  /** The line that recalls a denial of the same request. */
  readonly denial?: CardText | undefined;
}

/** What a plan has to say, before it is put in order. */
export interface PlanContent extends Record<'summary' | 'lines' | 'details', readonly CardText[]> {
  readonly dangers: readonly Danger[];
  readonly hasReason: boolean;
  readonly row?: string;
}

/** `isAlone` says that nobody but the requester decides on the plan. */
export function contentOfPlan(request: RequestRecord, preview: PlanPreview, isAlone: boolean): PlanContent {
  const { plan } = request;
  const { summary, facts = [], lines = [], details = [], expected = [] } = preview;
  const warnings = facts.filter(({ stands }) => stands === 'among-dangers');
  const forReader = ({ code, says, toOneself }: Danger): Danger => ({
    code,
    says: isAlone && toOneself?.person === request.requester ? toOneself.says : says,
  });
  const dangers = [
    ...(preview.dangers ?? []).map(forReader),
    ...plan.risks.filter(({ isCovered }) => !isCovered),
    ...warnings.map((fact) => ({ code: fact.code ?? 'caution', says: factLine(fact) })),
  ].map((danger) => ({ ...danger, isExpected: expected.includes(danger.code) }));
  const isNoDanger = (line: CardText) =>
    !dangers.some((danger) => rankOf(danger) !== 'note' && cardTextAsString(danger.says) === cardTextAsString(line));

  const reason = requesterReason(request);
  const otherFacts = facts.filter((fact) => !warnings.includes(fact));
  const isReason = ({ value }: CardFact) => reason !== '' && value === reason;
  const deciding = otherFacts.filter((fact) => fact.stands === 'in-summary' || isReason(fact));
  return {
    summary: summary === undefined ? [] : [summary],
    row: preview.row,
    dangers,
    lines: [
      ...lines.filter(isNoDanger),
      ...deciding.map((fact) => factLine(isReason(fact) ? { ...fact, value: [verbatim(reason)] } : fact)),
      ...(plan.notes ?? []),
    ],
    details: [...otherFacts.filter((fact) => !deciding.includes(fact)).map(factLine), ...details],
    hasReason: deciding.some(isReason),
  };
}

export function layOutPlan(
  request: RequestRecord,
  content: PlanContent,
  { denial, labelChanges = [], rivals = [] }: Surroundings,
): Layout {
  const cautions = [...labelChanges, ...(denial ? [denial] : [])].map((says): Danger => ({ code: 'caution', says }));
  const ranked = withoutRepeats(worstFirst([...content.dangers, ...cautions]));
  const dangers = ranked.filter((danger) => rankOf(danger) !== 'note');
  dangers.sort((a, b) => Number(a.isExpected ?? false) - Number(b.isExpected ?? false));
  const notes = ranked.filter((danger) => rankOf(danger) === 'note');
  const reason = requesterReason(request);
  return {
    tone: toneOf(request, dangers),
    lines: [
      ...content.summary,
      ...dangers.flatMap(dangerLines),
      ...(content.row ? [content.row] : []),
      ...content.lines,
      ...rivals,
      ...(reason === '' || content.hasReason ? [] : [cardText`Reason: ${verbatim(reason)}`]),
    ],
    details: [...notes.map(({ says }) => says), ...content.details],
  };
}

const factLine = ({ label, value }: CardFact): CardText => cardText`${label}: ${value}`;

/** Several guests often share one sentence. It stays where it stands first. */
const withoutRepeats = (dangers: readonly Danger[]): readonly Danger[] =>
  [...Map.groupBy(dangers, ({ says }) => cardTextAsString(says)).values()].flatMap((same) => same.slice(0, 1));

/** No name or path is this long. Such a word would push all other dangers off the card. */
const LONGEST_WORD = 4096;
const cutEndless = (word: string): string => (word.length > LONGEST_WORD ? truncate(word, 100) : word);

function dangerLines(danger: Danger): readonly CardText[] {
  const says = mapCardTextWords(danger.says, (words) => words.replace(/\S+/g, cutEndless));
  return inPieces(says).map((piece) => cardText`${DANGER_MARK}${piece}`);
}

/** A routine command can take riskier actions with it. A new guest counts as disruptive to policies, but disrupts nothing. */
function toneOf({ plan, risk }: RequestRecord, dangers: readonly Danger[]): Tone {
  const actions = [...(plan.also ?? []), ...(plan.guests ?? []).flatMap((guest) => guest.actions)];
  const risks = [risk, ...actions.map((action) => action.risk)];
  if (risks.includes('destructive') || dangers.some((danger) => rankOf(danger) === 'grave')) return 'bad';
  const isOnlyNew = plan.guests !== undefined && plan.guests.length > 0 && plan.guests.every(({ isNew }) => isNew);
  return (risks.includes('disruptive') && !isOnlyNew) || dangers.length > 0 ? 'warning' : 'plain';
}
