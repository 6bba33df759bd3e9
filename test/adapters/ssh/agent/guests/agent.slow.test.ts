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

test.each([
  ['1', 'QEMU guest agent is not running', /systemctl start qemu-guest-agent/],
  ['1', 'VM 102 is not running', /^start the VM$/],
  ['0,type=virtio', 'QEMU guest agent is not running', /qm set 102 --agent 1/],
])('with "agent: %s", the answer "%s" gets the advice %s', async (setting, said, advice) => {
  node.write('nodes/ovh1/qemu-server/102.conf', `agent: ${setting}\n`);
  node.write('tools/agent-says-cmd', `${said}\n`);
  const { why, next } = await refusal('ct.users', { vmid });
  expect(why).toBe(`the guest agent of VM 102 does not answer: ${said}`);
  expect(next).toMatch(advice);
});
