import { expect, test } from 'vitest';
import { withGuardedAgents } from '../../../../src/core/old-programs/guarded-agents.ts';
import { readAgentsOfNode } from '../../../../src/core/pve/guest-agent.ts';
import type { NodeQuestions } from '../../../../src/core/systems/systems.ts';

test.each([
  ['1.15.0', { filesystems: { vmids: [200] }, bonds: {} }, ['ok', 'skipped']],
  ['1.16.0', { filesystems: { vmids: [200, 201] }, vmaddresses: { vmid: 201 }, bonds: {} }, ['ok', 'ok']],
])('while VM 201 is replicated, node program %s is asked %j', async (version, expected, states) => {
  const sent: NodeQuestions[] = [];
  async function systemFacts(_node: string, questions: NodeQuestions) {
    sent.push(questions);
    const vms = (questions['filesystems']!['vmids'] as number[]).map((vmid) => ({ vmid, state: 'ok' }));
    return { filesystems: { state: 'ok', facts: { vms } } };
  }
  const reader = withGuardedAgents(
    { has: () => true, hello: async () => ({ version }), systemFacts } as never,
    { whyLeaveAgentAlone: async (_node, vmid) => (vmid === 201 ? 'its replication is running' : undefined) },
    { now: () => 0 } as never,
  );
  const questions = { filesystems: { vmids: [200, 201] }, vmaddresses: { vmid: 201 }, bonds: {} };
  const { filesystems } = await reader.systemFacts('pve1', questions);
  expect(sent).toEqual([expected]);
  expect(readAgentsOfNode(Object(filesystems).facts)?.map(({ state }) => state)).toEqual(states);
});
