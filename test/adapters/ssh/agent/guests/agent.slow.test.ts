import { beforeEach, expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';
import { addVm, ensure, refusal, vmid } from './vm-with-agent.ts';

eachTestHasContainer();
beforeEach(addVm);

test('a lost or garbled answer of an agent is never taken for a result', async () => {
  expect((await refusal('ct.users', { vmid })).kind).toBe('unavailable');
  expect((await refusal('ct.user.ensure', ensure, 'probe')).kind).toBe('unavailable');
  node.write('tools/agent-says-exec-status', "Agent error: Invalid parameter 'pid'\n");
  expect((await refusal('ct.user.ensure', ensure)).kind).toBe('in-doubt');
});
