import { defineCommand } from '../src/core/command.ts';
import { fail } from '../src/core/failure.ts';
import { planned } from '../src/core/plan-title.ts';
import { optional, reason, request } from './parts/options.ts';
import { stateText } from './parts/requests.ts';

export const deny = defineCommand({
  name: 'deny',
  summary: 'Say no to a request that waits for approval, and why',
  examples: ['deny id:2sjvpvxb reason:"an import runs until 15:00"'],
  options: { id: request, reason: optional(reason, 'Why not: whoever asked reads it') },
  positional: ['id', 'reason'],
  action: 'deny',
  risk: 'control',
  request: 'id',
  needsCluster: false,
  private: true,
  async act({ id, reason: why }, { deny: denyRequest, records, root }) {
    const { id: requestId, plan, state } = await records.request(id);
    const canBeCancelled = state === 'approved' || state === 'running';
    if (state !== 'waiting')
      fail('conflict', {
        what: `Not denied, it no longer waits: ${planned(plan)}`,
        why: `It is ${stateText(state)}`,
        next: canBeCancelled ? `to stop it, ${root}run cancel id:${requestId}` : '',
      });
    await denyRequest(requestId, why);
    return {
      title: `Denied: ${planned(plan)}`,
      tone: 'plain',
      lines: ['Nothing was changed. Whoever asked is told.'],
      private: true,
    };
  },
});
