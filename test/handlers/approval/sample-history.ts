import type { RequestHistory } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { AuditEntry, RequestRecord, RunRecord } from '../../../src/core/plans/request.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';

const request = (plan: Plan, more: Partial<RequestRecord> = {}): RequestRecord => ({
  id: 'r-1',
  state: 'waiting',
  cluster: 'off',
  command: plan.command,
  action: 'ct.stop',
  risk: 'disruptive',
  options: { vmid: '117' },
  requester: 'alice',
  actor: { platform: 'slack', id: 'U1', name: 'Alice' },
  place: { platform: 'slack', channel: 'C1' },
  plan,
  fingerprint: 'new',
  votes: [
    {
      person: 'bob',
      kind: 'approve',
      actor: { platform: 'slack', id: 'U2', name: 'Bob' },
      place: { platform: 'slack', channel: 'C1' },
      roles: [],
      fingerprint: 'old',
      typed: false,
      factor: false,
      at: NOW - 60_000,
    },
    {
      person: 'carol',
      kind: 'deny',
      actor: { platform: 'slack', id: 'U3', name: 'Carol' },
      place: { platform: 'slack', channel: 'C1' },
      roles: [],
      fingerprint: 'new',
      typed: false,
      factor: false,
      reason: 'not now',
      at: NOW,
    },
  ],
  createdAt: NOW - 120_000,
  expiresAt: NOW + 3_480_000,
  left: [],
  note: '',
  ...more,
});
const run: RunRecord = {
  id: 'r-1',
  state: 'failed',
  left: ['CT 112 is locked', 'ssh root@ovh1 pct unlock 112'],
  steps: [
    {
      name: 'stop',
      says: 'Forcing CT 117 wiki off',
      state: 'failed',
      upid: 'UPID:ovh2:1:',
      startedAt: NOW,
      endedAt: NOW + 3000,
      note: 'timeout',
      sent: 1,
    },
  ],
};
const entry: AuditEntry = {
  seq: 7,
  at: NOW,
  id: 'r-1',
  kind: 'vote',
  who: 'carol',
  body: { kind: 'deny', empty: '', deep: { a: 1 } },
  previous: 'p',
  hash: 'f'.repeat(64),
  seal: '',
};
export const historyOfStop = async (more: Partial<RequestRecord> = {}): Promise<RequestHistory> => {
  const found = request(await planOf('ct stop', { vmid: '117' }, fourNodes()), more);
  return {
    requests: async () => [found],
    request: async () => found,
    run: async () => run,
    audit: async () => [entry],
    search: async () => [entry],
  };
};
