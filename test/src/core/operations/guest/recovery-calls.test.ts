import { expect, test } from 'vitest';
import { startStep, stopStep } from '../../../../../src/core/operations/guest/power.ts';
import { isRecoveryCallOfStep } from '../../../../../src/core/operations/guest/recovery-calls.ts';
import { restoreStep } from '../../../../../src/core/operations/guest/restore.ts';
import { stopTaskStep } from '../../../../../src/core/operations/guest/stop-task.ts';
import type { ApiCall, PlannedStep } from '../../../../../src/core/plans/plan.ts';

const GUEST = { node: 'pve1', type: 'lxc', vmid: 101, name: 'wiki' } as const;
const PLAIN_RESTORE = restoreStep(GUEST, 'nas:backup/x', {});
const RESTORE: PlannedStep = { ...PLAIN_RESTORE, probe: { ...GUEST, kind: 'guest-restored', isRecovery: true } };
const START: PlannedStep = { ...startStep(GUEST), whileOff: { node: 'pve2', since: 0 } };
const stopOf = (task: string) =>
  stopTaskStep('pve1', `UPID:pve1:00000001:00000001:6B000000:${task}:bascule@pve!operate:`, 101);

// biome-ignore format: this is a table
test.each<[string, PlannedStep, PlannedStep, boolean]>([
  ['stop its own restore', RESTORE, stopOf('vzrestore:101'), true],
  ['stop the restore of another guest', RESTORE, stopOf('vzrestore:102'), false],
  ['stop another task of its guest', RESTORE, stopOf('vzdump:101'), false],
  ['stop its own restore that is no recovery', PLAIN_RESTORE, stopOf('vzrestore:101'), true],
  ['start its guest on the node that was off', START, startStep({ ...GUEST, node: 'pve2' }), true],
  ['start it on a third node', START, startStep({ ...GUEST, node: 'pve3' }), false],
  ['start another guest there', START, startStep({ ...GUEST, node: 'pve2', vmid: 102 }), false],
  ['force it off there', START, stopStep({ ...GUEST, node: 'pve2' }), false],
  ['start it elsewhere without a failed node', startStep(GUEST), startStep({ ...GUEST, node: 'pve2' }), false],
])('whether a run may %s follows from its step', (_, step, { call }, isAllowed) => {
  expect(isRecoveryCallOfStep(call as ApiCall, step)).toBe(isAllowed);
});
