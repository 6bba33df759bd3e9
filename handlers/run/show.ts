import type { Card, Tone } from '../../src/core/chat/card.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { splitLeftovers } from '../../src/core/plans/leftover-lines.ts';
import { titleInSentence } from '../../src/core/plans/plan-title.ts';
import { isClosedAsUnknown, RUNNING_STATES, type RunRecord } from '../../src/core/plans/request.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { requestFacts, requestStateText, stepRows } from '../cards/requests.ts';
import { requestIdOption } from '../options/index.ts';

export const runShow = defineCommand({
  name: 'run show',
  summary: 'What a run did, step by step, and what is still there',
  examples: ['run show id:2sjvpvxb'],
  options: { id: requestIdOption },
  positional: ['id'],
  action: 'run.show',
  risk: 'read',
  needsCluster: false,
  async answer({ id }, { records, clock, zone, root }) {
    const found = await records.request(id);
    const run = await records.run(id);
    const upids = run.steps.flatMap((step) => (step.upid ? [step.upid] : []));
    const { commands, stillThere: leftovers } = splitLeftovers({ ...found, left: run.left }, run.adminLogin);
    const code = [commands, upids].filter((block) => block.length > 0).map((block) => block.join('\n'));

    const lines: string[] = [];
    const isUnknown = isClosedAsUnknown(run);
    if (run.steps.length === 0 && !isUnknown) lines.push('No step was started.');
    if (isUnknown) lines.push(...run.left);
    else if (leftovers.length > 0) lines.push(...`Still there: ${leftovers.join('\n')}`.split('\n'));
    let card: Card = {
      title: `${capitalize(requestStateText(run))}: ${titleInSentence(found.plan)}`,
      tone: toneOf(run),
      lines,
      facts: requestFacts(found, zone, clock.now()),
      isUntyped: true,
    };
    if (run.steps.length > 0)
      card = { ...card, table: { columns: ['Step', 'State', 'Took', 'Message'], rows: stepRows(run) } };
    if (code.length > 0) card = { ...card, code };
    return { ...card, hints: [cardText`${asCode(`${root}audit show ${found.id}`)} shows all records of it`] };
  },
});

function toneOf({ state }: RunRecord): Tone {
  if (state === 'failed' || state === 'in-doubt') return 'bad';
  if (state === 'done') return 'good';
  if (RUNNING_STATES.includes(state)) return 'busy';
  return 'plain';
}
