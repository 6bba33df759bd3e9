import { expect, test } from 'vitest';
import { AgentGuard } from '../../../adapters/proxmox/agent-guard.ts';

const START = 1_800_000_000;
const JOB = { id: '100-0', guest: 100, jobnum: 0, type: 'local', target: 'pve2' };
const STATE = { ...JOB, last_try: START - 840, last_sync: START - 840, fail_count: 0, next_sync: START + 60 };

test.each([
  ['is asked if its node answers at once', 0, undefined],
  ['is not asked if its node takes until the job is about to start', 45, 'its replication is about to start'],
])('the agent of a VM that is replicated in a minute %s', async (_, configSeconds, reason) => {
  let now = START;
  function answerTo(path: string): unknown {
    if (path.startsWith('/cluster/replication')) return [JOB];
    if (path.includes('/replication')) return [STATE];
    if (!path.includes('/config')) return [];
    now += configSeconds;
    return { agent: '1', digest: 'a' };
  }
  const send = async ({ path }: { path: string }) => ({ status: 200, reason: 'OK', body: { data: answerTo(path) } });
  const objection = await new AgentGuard({ now: () => now * 1000 }).objection('pve1', 100, { base: '', send });
  expect(objection?.reason).toBe(reason);
});
