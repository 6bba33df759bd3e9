import type { Card } from '../../src/core/chat/card.ts';
import { type ControlContext, defineCommand } from '../../src/core/commands/command.ts';
import { hasUndoSteps, type Plan } from '../../src/core/plans/plan.ts';
import { titleInSentence } from '../../src/core/plans/plan-title.ts';
import { SCRIPT_IS_BEING_STOPPED, STOP_NEEDS_SECOND_PERSON } from '../../src/core/plans/script-stop.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { APPROVAL_NEEDED } from '../../src/core/text/common-words.ts';
import { requestStateText } from '../cards/requests.ts';
import { requestIdOption } from '../options/index.ts';

export const runCancel = defineCommand({
  name: 'run cancel',
  summary: 'Cancel a request, stop and undo a run, or close one whose result is unknown',
  examples: ['run cancel id:2sjvpvxb'],
  options: { id: requestIdOption },
  positional: ['id'],
  action: 'run.cancel',
  aliases: ['cancel {id}', 'withdraw {id}'],
  risk: 'control',
  request: 'id',
  needsCluster: false,
  async actOnRequest({ id }, context) {
    const found = await context.records.request(id);
    const outcome = await context.cancel(found.id);
    return OUTCOME_CARDS[outcome](found.plan, requestStateText(found), context);
  },
});

type Outcome = Awaited<ReturnType<ControlContext['cancel']>>;

const OUTCOME_CARDS: Readonly<Record<Outcome, (plan: Plan, state: string, context: ControlContext) => Card>> = {
  withdrawn: (plan) => ({
    title: `Cancelled: ${titleInSentence(plan)}`,
    tone: 'plain',
    lines: ['Nothing was changed.'],
  }),
  stopping(plan) {
    let line = 'The step that runs now ends first, and no other starts. What was done cannot be undone.';
    const undone = plan.members ? 'only its guest' : 'everything';
    if (hasUndoSteps(plan))
      line = `The step that runs now ends first, then ${undone} is undone. The card of the run shows how it ends.`;
    return { title: `Stopping: ${titleInSentence(plan)}`, tone: 'busy', lines: [line] };
  },
  'stopping-script': (plan) => ({
    title: `Stopping: ${titleInSentence(plan)}`,
    tone: 'busy',
    lines: [SCRIPT_IS_BEING_STOPPED, 'The card of the run shows whether that worked.'],
  }),
  'needs-second-person': (plan) => ({
    title: `${APPROVAL_NEEDED} to stop: ${titleInSentence(plan)}`,
    tone: 'warning',
    lines: [STOP_NEEDS_SECOND_PERSON],
  }),
  closed: (plan) => ({
    title: `Closed: ${titleInSentence(plan)}`,
    tone: 'warning',
    lines: [
      'Nothing is repeated or undone. If something is still there, clean it up by hand.',
      'Other changes no longer wait for it.',
    ],
  }),
  'already-over': (plan, state, { root }) => ({
    title: `Not cancelled, it has already ended: ${titleInSentence(plan)}`,
    tone: 'warning',
    lines: [
      `The request is ${state}.`,
      cardText`Next: ${asCode(`${root}approval list`)} shows what still waits or runs`,
    ],
    private: true,
  }),
};
