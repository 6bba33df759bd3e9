import { expect, test } from 'vitest';
import { unfinishedReceives } from '../../../../handlers/schedules/unfinished-receives.ts';
import { nodeCall } from '../../../../src/core/verbs/call.ts';
import { dueReceiveNews, withVerdictOnReceive } from '../../../../src/incidents/failover/ended-receive.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { runSchedule } from '../../../../src/schedules/run.ts';
import { PolledCluster } from '../../monitoring/alert-state.ts';

const [ASKED, KEY] = ['ssh:ovh1/receives', 'receive/ovh1/201'];

function receiveComesAndGoes() {
  const cluster = new PolledCluster().lists([{}]).sees(ASKED, { receives: [{ vmid: 201, volume: 'z:vm-201-disk-0' }] });
  const open = groupNews([], [cluster.last(KEY)], 0).changed;
  return { open, gone: cluster.waits(60).sees(ASKED, { receives: [] }).last(KEY) };
}

function storeWithStep(row: object) {
  const call = nodeCall({ cluster: 'off', node: 'ovh1' }, 'receive.end', { vmid: 201 });
  const request = { id: 'r1', state: 'running', actor: { platform: 'bot' }, plan: { steps: [{ name: 'end', call }] } };
  return { requests: async () => [request], steps: async () => [{ name: 'end', endedAt: Infinity, ...row }] } as never;
}

test.each([
  ['has killed it', { state: 'done', ours: true }, { phase: 'ends' }],
  ['came too late', { state: 'done', ours: false }, { phase: 'goes-on', facts: { receive: 'vanished' } }],
  ['has lost its answer', { state: 'in-doubt' }, { phase: 'goes-on', facts: { receive: 'vanished' } }],
])('a receive that goes during a run is judged once that run %s', async (_, row, verdict) => {
  const { open, gone } = receiveComesAndGoes();
  const meanwhile = await withVerdictOnReceive(gone, open, storeWithStep({ state: 'intent' }));
  expect(meanwhile).toMatchObject({ phase: 'goes-on', advice: undefined });
  expect(await dueReceiveNews(groupNews(open, [meanwhile], 1).changed, storeWithStep(row), 2)).toMatchObject([verdict]);
});

test('no receive is ended unasked while changes are held after an older store', async () => {
  const parts = {
    store: { incidents: async () => receiveComesAndGoes().open },
    changeHold: { older: { held: ['off'] } },
    clock: { now: () => 0 },
  };
  const schedule = { ...unfinishedReceives, run: () => expect.unreachable() };
  expect(await runSchedule(schedule, 'off', parts as never, () => 0)).toBe('ran');
});
