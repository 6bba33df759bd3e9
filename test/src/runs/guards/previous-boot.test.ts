import { expect, test } from 'vitest';
import { rebootStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { gateOfPreviousBoot } from '../../../../src/runs/guards/previous-boot.ts';

const vm = { node: 'pve1', type: 'qemu', vmid: 100, name: 'dc1' } as const;
const WAIT = { probes: [{ kind: 'vm-booted', node: 'pve1', vmid: 100 }], seconds: 600 };

test.each([
  [
    'waits ten minutes for a rebooted VM whose agent has answered before',
    [{ ...rebootStep(vm, 60), awaitsAgentOf: 100 }],
    WAIT,
  ],
  ['does not wait for a VM without an agent', [rebootStep(vm, 60)], undefined],
  ['does not wait after a start, which takes nothing down', [{ ...startStep(vm), awaitsAgentOf: 100 }], undefined],
  ['does not wait if it is the first', [], undefined],
])('a guest of several %s', (_what, before, gate) => {
  expect(gateOfPreviousBoot({ steps: [...before, rebootStep({ ...vm, vmid: 101 }, 60)] }, before.length)).toEqual(gate);
});
