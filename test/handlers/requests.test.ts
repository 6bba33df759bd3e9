import { describe, expect, test } from 'vitest';
import type { RequestHistory } from '../../src/core/commands/command.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import type { AuditEntry, RequestRecord, RunRecord } from '../../src/core/plans/request.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { actOf, answerOf, noRecords, planOf } from '../support/commands/call-command.ts';
import { fourNodes, NOW } from '../support/commands/fake-cluster-reader.ts';

describe('requests', () => {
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
  const records = async (more: Partial<RequestRecord> = {}): Promise<RequestHistory> => {
    const found = request(await planOf('ct stop', { vmid: '117' }, fourNodes()), more);
    return {
      requests: async () => [found],
      request: async () => found,
      run: async () => run,
      audit: async () => [entry],
      search: async () => [entry],
    };
  };

  test('what waits is listed with who asked and until when, and leads to its card', async () => {
    const card = await answerOf('approval list', {}, fourNodes(), { records: await records() });
    expect(card.title).toBe('1 request waiting for approval');
    expect(card.lines?.map(cardTextAsString)).toEqual([
      'Stop CT 117 wiki on ovh2: asked by alice 14:00 CET, open until 15:00 CET (less than 1 h left) · r-1',
    ]);
    expect((await answerOf('approval list', {}, fourNodes())).title).toBe('No pending requests');
  });

  test('a request shows its calls, its risks, and which votes do not count any more', async () => {
    const card = await answerOf('approval show', { id: 'r-1' }, fourNodes(), { records: await records() });
    expect(card.lines).toEqual([
      'Risk: This guest is tagged prod, so people depend on it.',
      '2026-11-15 14:01:11 bob approved (an older plan: does not count)',
      '2026-11-15 14:02:11 carol denied: not now',
    ]);
    expect(card.code).toEqual(['Forcing CT 117 wiki off\nPOST /nodes/ovh2/lxc/117/status/stop']);
    expect(card.facts).toContainEqual({ label: 'Expires', value: 'in 58 min' });
  });

  test.each([
    ['root', 'ssh root@ovh1 pct unlock 112'],
    ['nina', 'ssh -t nina@ovh1 sudo pct unlock 112'],
  ])('a run shows its steps, its tasks and what it left for %s', async (adminLogin, repair) => {
    const failed = await records({ state: 'failed' });
    const { plan, ...found } = await failed.request('r-1');
    const steps = plan.steps.map((step) => ({ ...step, byHand: ['ssh root@ovh1 pct unlock 112'] }));
    const card = await answerOf('run show', { id: 'r-1' }, fourNodes(), {
      records: {
        ...failed,
        request: async () => ({ ...found, plan: { ...plan, steps } }),
        run: async () => ({ ...(await failed.run('r-1')), adminLogin }),
      },
    });
    expect(card).toMatchObject({
      title: 'Failed: stop CT 117 wiki on ovh2',
      tone: 'bad',
      lines: ['Still there: CT 112 is locked'],
      table: { rows: [['Forcing CT 117 wiki off', 'failed', '3 s', 'timeout']] },
      code: [repair, 'UPID:ovh2:1:'],
    });
  });

  test('the audit shows every record with its place in the chain', async () => {
    const card = await answerOf('audit show', { id: 'r-1' }, fourNodes(), { records: await records() });
    expect(card.table?.rows).toEqual([['7', '2026-11-15 14:02:11', 'voted', 'carol', 'kind=deny deep={"a":1}']]);
    expect(card.private).toBe(true);
    await expect(answerOf('audit show', { id: 'r-2' }, fourNodes(), { records: noRecords })).rejects.toThrow(
      /No audit records of r-2/,
    );
  });

  test.each([
    ['withdrawn', 'Cancelled: stop CT 117 wiki on ovh2'],
    ['stopping', 'Stopping: stop CT 117 wiki on ovh2'],
    ['closed', 'Closed: stop CT 117 wiki on ovh2'],
    ['already-over', 'Not cancelled, it has already ended: stop CT 117 wiki on ovh2'],
  ] as const)('a cancel that ends %s says so', async (outcome, title) => {
    const cancelled: string[] = [];
    const card = await actOf('run cancel', { id: 'r-1' }, await records(), async (id) => {
      cancelled.push(id);
      return outcome;
    });
    expect(card.title).toBe(title);
    expect(cancelled).toEqual(['r-1']);
  });
});
