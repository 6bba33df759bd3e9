import { defineCommand } from '../src/core/commands/command.ts';
import { fail } from '../src/core/failure.ts';
import { titleInSentence } from '../src/core/plans/plan-title.ts';
import { asCode, cardText } from '../src/core/text/card-text.ts';
import { requestStateText } from './cards/requests.ts';
import { optional, reasonOption, requestIdOption } from './options/index.ts';

export const deny = defineCommand({
  name: 'deny',
  summary: 'Deny a pending request, and give a reason',
  examples: ['deny id:2sjvpvxb reason:"an import runs until 15:00"'],
  options: { id: requestIdOption, reason: optional(reasonOption, 'Why you deny it; the requester sees this') },
  positional: ['id', 'reason'],
  action: 'deny',
  risk: 'control',
  request: 'id',
  needsCluster: false,
  private: true,
  async actOnRequest({ id, reason: why }, { deny: denyRequest, records, root }) {
    const { id: requestId, plan, left, state } = await records.request(id);
    const canBeCancelled = state === 'approved' || state === 'running';
    if (state !== 'waiting')
      fail('conflict', {
        what: `Not denied, it no longer waits: ${titleInSentence(plan)}`,
        why: `The request is ${requestStateText({ state, left })}`,
        next: canBeCancelled ? cardText`to stop it, ${asCode(`${root}run cancel id:${requestId}`)}` : '',
      });
    await denyRequest(requestId, why);
    return {
      title: `Denied: ${titleInSentence(plan)}`,
      tone: 'plain',
      lines: ['Nothing was changed. Whoever asked is told.'],
      private: true,
    };
  },
});
