import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { ClusterWriter } from '../../../src/core/cluster/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import { createVmStep } from '../../../src/core/operations/guest/create-vm.ts';
import { performStep } from '../../../src/runs/steps/step.ts';

test.each([
  [8, 'failed'],
  [30, 'in-doubt'],
])('the create of a VM whose node is away for %i minutes ends as %s', async (minutes, state) => {
  let now = 0;
  const away = () => fail('unavailable', { what: 'not read', why: 'ovh1 does not answer', next: 'wait' });
  const writer: ClusterWriter = {
    name: 'off',
    send: async () => ({ upid: 'UPID:ovh1:1' }),
    followTask: async () => away(),
    probe: async () => (now < toMs(minutes * MINUTE) ? away() : { state: 'partial', evidence: 'it is locked' }),
  };
  const clock = {
    now: () => now,
    async wait(ms: number) {
      now += ms;
    },
  };
  const step = createVmStep({ node: 'ovh1', type: 'qemu', vmid: 202, name: 'builder' }, 'tank', {}, {});
  const row = {
    request: 'r',
    n: 0,
    name: 'create',
    says: '',
    state: 'pending',
    note: '',
    sent: 0,
    ours: false,
  } as const;
  const tools = { writer, clock, run: 'r', signal: new AbortController().signal, write: async () => {}, onLog() {} };
  expect((await performStep(step, row, tools)).state).toBe(state);
});
