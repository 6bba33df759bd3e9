import type { Card, CardText, Fact, Tone } from '../../src/core/chat/card.ts';
import { LONGEST_CARD_LINE } from '../../src/core/chat/card-limits.ts';
import { defineCommand, type ReadContext } from '../../src/core/commands/command.ts';
import { membersOfPlan } from '../../src/core/plans/members.ts';
import { titleInSentence } from '../../src/core/plans/plan-title.ts';
import { typedNotes } from '../../src/core/plans/private-options.ts';
import type { RequestRecord, RequestState } from '../../src/core/plans/request.ts';
import { asCode, cardText, withRoot } from '../../src/core/text/card-text.ts';
import { maskSecrets } from '../../src/core/text/mask-secrets.ts';
import { describeDangers } from '../../src/core/text/say-once.ts';
import { requestFacts, voteLines } from '../cards/requests.ts';
import { mayReadNotes } from '../guest/bot-notes.ts';
import { defineOption, optional, requestIdOption, wholeNumberBetween } from '../options/index.ts';
import { describeEffect, splitIntoCardParts } from './plan-text/effects.ts';

const part = defineOption<number>({
  summary: 'Which part of a long plan; default: the first',
  example: 'part:2',
  ...wholeNumberBetween('the number of a part', 1, 9999),
});

/** With more beside it, Discord would cut the first part. */
const MAX_FINDINGS_LENGTH = 1200;

const factLine = ({ label, value }: Fact): string => `${label}: ${value}`;
const wrapWords = (line: string): readonly string[] => line.match(/\S.{0,199}(?=\s|$)|\S{200}/gu) ?? [];

export const approvalShow = defineCommand({
  name: 'approval show',
  summary: 'One request: its whole plan, its risks, and who approved or denied it',
  examples: ['approval show id:2sjvpvxb', 'approval show id:2sjvpvxb part:2'],
  options: { id: requestIdOption, part: optional(part) },
  positional: ['id'],
  action: 'approval.show',
  risk: 'read',
  private: true,
  needsCluster: false,
  async answer({ id, part: wanted = 1 }, context) {
    const { records, clock, zone, root } = context;
    const found = await records.request(id);
    const { plan } = found;
    const asParagraph = (lines: readonly string[]) =>
      lines.flatMap((line) => wrapWords(withRoot(line, root))).join('\n');
    // This is what people approve, so it is split into parts that no card has to cut.
    const risks = describeDangers(plan, plan.risks).map((says) => `Risk: ${says}`);
    const findings = [...risks, ...plan.observations.map(factLine)];
    // Longer risks and facts would be cut beside the first part, so they go into the parts.
    const areFindingsLong =
      findings.join().length > MAX_FINDINGS_LENGTH || findings.some((line) => line.length > LONGEST_CARD_LINE);
    const paragraphs = membersOfPlan(plan).flatMap(({ plan: own }, n) => {
      const steps = own.steps.map(({ says, call }) => `${says}\n${describeEffect(call)}`);
      const heading = [`${n + 1}. ${own.title}`, ...own.observations.map(factLine)];
      return plan.members ? [asParagraph(heading), ...steps] : steps;
    });
    if (areFindingsLong) paragraphs.unshift(asParagraph(findings));
    paragraphs.unshift(...notesParagraphs(found, context));
    const parts = splitIntoCardParts(paragraphs.join('\n\n'));
    const shown = Math.min(wanted, parts.length);
    const more: CardText[] = [];
    if (parts.length > shown)
      more.push(cardText`The plan goes on: ${asCode(`${root}approval show id:${found.id} part:${shown + 1}`)}`);
    const position = parts.length > 1 ? ` (${shown} of ${parts.length})` : '';
    const card: Card = {
      title: `${found.id}: ${titleInSentence(plan)}${position}`,
      tone: toneOf(found.state),
      lines: more,
      code: parts.slice(shown - 1, shown),
      hints: [asCode(`${root}run show ${found.id}`), asCode(`${root}audit show ${found.id}`)],
      private: true,
      isUntyped: true,
    };
    if (shown > 1) return card;
    const lines = [...voteLines(found, zone), ...more];
    const facts = requestFacts(found, zone, clock.now());
    if (areFindingsLong) return { ...card, lines, facts };
    return { ...card, lines: [...risks, ...lines], facts: [...facts, ...plan.observations] };
  },
});

function notesParagraphs(request: RequestRecord, context: ReadContext): readonly string[] {
  const notes = typedNotes(request);
  if (notes === undefined) return [];
  if (request.requester !== context.asker.id && !mayReadNotes(context))
    return ['The notes are shown only to operators and admins.'];
  return [`Notes as typed:\n${maskSecrets(notes)}`];
}

function toneOf(state: RequestState): Tone {
  if (state === 'in-doubt' || state === 'failed') return 'bad';
  return state === 'waiting' ? 'warning' : 'plain';
}
