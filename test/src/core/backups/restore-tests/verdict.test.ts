import { expect, test } from 'vitest';
import { judgeTest } from '../../../../../src/core/backups/restore-tests/verdict.ts';
import { startStep, stopStep } from '../../../../../src/core/operations/guest/power.ts';
import { restoreStep } from '../../../../../src/core/operations/guest/restore.ts';
import type { PlannedStep } from '../../../../../src/core/plans/plan.ts';
import type { StepRecord } from '../../../../../src/core/plans/request.ts';

const vm = { node: 'pve', type: 'qemu', vmid: 900, name: 'copy' } as const;
const restore = restoreStep(vm, 'backup', {});
const CT = [restore, startStep({ ...vm, type: 'lxc' }), stopStep(vm)];
const VM = [restore, startStep(vm), stopStep(vm)];
const AWAITED = VM.with(2, { ...stopStep(vm), gate: { probes: [], seconds: 600 } } as never);

const row = (name: string, state: StepRecord['state'], more: Partial<StepRecord> = {}): StepRecord => ({
  ...{ name, state, says: '', note: '', sent: 1, upid: 'UPID' },
  ...more,
});
const started = [row('restore', 'undone'), row('start', 'undone')];
const CHECKED = CT.toSpliced(2, 0, { ...stopStep(vm), name: 'check' });
const check = (state: StepRecord['state'], result?: StepRecord['result']) => [
  ...started,
  row('check', state, { result }),
];
const agent = (says: string) => [...started, row('stop', 'failed', { result: { agent: says } })];

// biome-ignore format: this is a table
test.each<[string, PlannedStep[], StepRecord[], object]>([
  ['an agent that answers proves a boot, even if the clean-up fails', AWAITED, agent('answers'), { proof: 'booted' }],
  ['a silent agent fails the test', AWAITED, agent('silent'), { lacks: 'booted' }],
  ['an agent that may not be asked proves only a start', AWAITED, agent('refused'), { proof: 'started' }],
  ['a node that does not answer proves nothing', AWAITED, agent('unknown'), { state: 'unfinished' }],
  ['nor does a wait that was cut short', AWAITED, started, { state: 'unfinished' }],
  ['a VM without an agent has only started', VM, started, { proof: 'started' }],
  ['a container that runs has booted', CT, started, { proof: 'booted' }],
  ['a backup that was not started has only unpacked', [restore], [row('restore', 'done')], { proof: 'unpacked' }],
  ['a start may fail', VM, [row('restore', 'undone'), row('start', 'failed')], { lacks: 'started' }],
  ['so may the restore', VM, [row('restore', 'failed')], { lacks: 'unpacked' }],
  ['but not by losing its storage', VM, [row('restore', 'failed', { result: 'storage-away' })], { state: 'unfinished' }],
  ['a call that was never sent is no failure', VM, [row('restore', 'failed', { sent: 0 })], { state: 'unfinished' }],
  ['nor is one that was refused before it became a task', VM, [row('restore', 'failed', { upid: undefined })], { state: 'unfinished' }],
  ['nor an interrupted step', VM, [row('restore', 'undone'), row('start', 'failed', { result: 'interrupted' })], { state: 'unfinished' }],
  ['a copy that stops by itself has not booted', CT, [...started, row('stop', 'failed', { result: 'copy-stopped' })], { lacks: 'booted' }],
  ['a unit that fails only in the copy is named', CHECKED, check('failed', { exit: 1, onlyInCopy: ['nginx.service'] }), { why: 'nginx.service failed in the copy' }],
  ['so is a database', CHECKED, check('failed', { exit: 1, output: ['PostgreSQL does NOT answer in the copy'] }), { causes: ['PostgreSQL'] }],
  ['a check that has not run says nothing', CHECKED, check('failed'), { state: 'unfinished' }],
  ['units that could not be compared leave a boot', CHECKED, check('done', { uncompared: ['a.service'] }), { proof: 'booted' }],
  ['a check that passes proves the services', CHECKED, check('done', { failedUnits: [] }), { proof: 'services' }],
  ['an unknown result is no failure', VM, [row('restore', 'in-doubt')], { state: 'unfinished' }],
])('%s', (_, steps, rows, verdict) => {
  expect(judgeTest({ steps }, rows)).toMatchObject(verdict);
});
