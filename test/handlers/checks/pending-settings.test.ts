import { expect, test } from 'vitest';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from './danger.ts';

const PENDING = {
  memory: { now: '2048', next: '4096' },
  cipassword: { now: 'hunter1', next: 'hunter2' },
  args: { next: '-object secret,data=hunter3' },
  swap: { now: '512', next: 'hunter4' },
  net1: { now: 'bridge=vmbr1', next: null },
};
const withPending = (vmid: number): FakeWorld => ({ ...fourNodes(), settings: { [vmid]: PENDING } });
const riskOf = ({ risks }: Plan) => risks.find(({ code }) => code === 'pending-settings');

test('a reboot names what is pending, and shows no value but a number', async () => {
  const plan = await planOf('vm reboot', { vmid: '200' }, withPending(200));
  expect(riskOf(plan)?.says).toBe(
    'This also applies the pending settings of VM 200 win: args added, cipassword changed, memory 2048 → 4096 MiB, net1 removed, swap changed.',
  );
  expect(JSON.stringify(plan)).not.toContain('hunter');
});

test('pending settings that cannot be read do not count as none', async () => {
  const plan = await planOf('vm reboot', { vmid: '200' }, { ...fourNodes(), broken: { pendingSettings: 'timeout' } });
  expect(plan.notes).toEqual([
    'Bascule cannot check whether VM 200 win has pending settings, which this would also apply.',
  ]);
});

test('a VM that moves while it runs, or wakes from hibernation, keeps them pending', async () => {
  const world = withPending(200);
  expect(riskOf(await planOf('vm migrate', { vmid: '200', target: 'ovh4' }, world))).toBeUndefined();
  changeGuest(world, 200, { status: 'stopped' });
  expect(riskOf(await planOf('vm start', { vmid: '200' }, world))).toBeDefined();
  changeGuest(world, 200, { vmstate: 'local-zfs:vm-200-state-suspend' });
  expect(riskOf(await planOf('vm start', { vmid: '200' }, world))).toBeUndefined();
});

test('a rollback drops them, so its start applies none', async () => {
  const plan = await planOf('snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, withPending(103));
  expect(plan.steps.map(({ name }) => name)).toContain('start');
  expect(riskOf(plan)).toBeUndefined();
});
