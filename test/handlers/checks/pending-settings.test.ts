import { expect, test } from 'vitest';
import { pendingSettingsCheck } from '../../../handlers/checks/pending-settings.ts';
import type { GuestSetting } from '../../../src/core/cluster/guest-settings.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { answering, guest, hidden, off, vmHas, world } from '../../support/commands/scenario.ts';
import { changeGuest } from './danger.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { destroy, ha, move, replace, rollback, start, stop } from './sample-changes.ts';

const PENDING = {
  memory: { now: '2048', next: '4096' },
  cipassword: { now: 'hunter1', next: 'hunter2' },
  args: { next: '-object secret,data=hunter3' },
  swap: { now: '512', next: 'hunter4' },
  net1: { now: 'bridge=vmbr1', next: null },
};
const withPending = (vmid: number): FakeWorld => ({ ...fourNodes(), settings: { [vmid]: PENDING } });
const riskOf = ({ risks }: Plan) => risks.find(({ code }) => code === 'pending-settings');

test('the plan of a reboot lists the pending settings, and shows no value but a number', async () => {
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

const pending = { cores: { now: '2', next: '4' } };
const applies = (vmid: number) => [risk('pending-settings', vmid, '[cores 2 → 4]')];
const off110 = { vmid: 110 };

// biome-ignore format: this is a table
test.each<Row>([
  ['names them for a stop', stop(), applies(103)],
  ['names them for a start', start(off110), applies(110)],
  ['names them for the start after a stop', start(), applies(103)],
  ['names them for a container that moves', move(), applies(103)],
  ['names them where HA stops a running guest', ha({ state: 'disabled' }), applies(103)],
  ['does not where it is off already', ha({ ...off110, state: 'stopped' }), NOTHING],
  ['names them where HA starts a stopped guest', ha({ ...off110, how: 'add' }), applies(110)],
  ['does not where it runs already', ha({ state: 'started' }), NOTHING],
  ['does not where the settings are replaced', [stop(), rollback(), start(off110), replace()], NOTHING],
  ['does not for a guest that is destroyed, but for another', [stop(), destroy(), start(off110)], applies(110)],
  ['says nothing where none is pending', stop({ vmid: 117 }), NOTHING],
  ['shows none of a hidden guest', stop(), [risk('pending-settings', 103, /may not see\.$/)], hidden(103)],
  ['names the guests that cannot be read', [stop(), start(off110)], [note('CT 103 robotoff', 'CT 110 metabase have')], off('ovh1')],
  ['does not for a VM that moves alive', move(), NOTHING, guest(103, { type: 'qemu' })],
  ['does not for a VM that wakes from hibernation', start(off110), NOTHING, guest(110, { vmstate: 'a:state' })],
  ['names one that is removed', stop({ vmid: 200 }), [risk('pending-settings', 200, '[cores removed]')], vmHas({ cores: { now: '2', next: null } })],
  ['names the one guest that cannot be read', stop(), [note('CT 103 robotoff has')], off('ovh1')],
])('the check pending-settings %s', (_name, changes, finds, ...given) =>
  expectFindings(pendingSettingsCheck, changes, finds, world({ settings: { 103: pending, 110: pending } }), ...given),
);

test('the check pending-settings shows numbers only of sizes, in natural order', () =>
  expectFindings(
    pendingSettingsCheck,
    stop({ vmid: 200 }),
    [risk('pending-settings', 200, '[balloon default → 512 MiB,mp2 added,mp10 changed,vcpus changed]')],
    world({ settings: { 103: pending, 110: pending } }),
    vmHas({
      mp10: { now: '1', next: '2' },
      mp2: { next: '1' },
      balloon: { next: '512' },
      vcpus: { now: '1', next: '2x' },
    }),
  ));

const SHOWN: readonly (readonly [string, GuestSetting, string])[] = [
  ['sockets', { now: '1', next: '2' }, 'sockets 1 → 2'],
  ['vcpus', { now: '10', next: '12' }, 'vcpus 10 → 12'],
  ['swap', { now: '0', next: '512' }, 'swap 0 → 512 MiB'],
  ['memory', { now: '512', next: '1024' }, 'memory 512 → 1024 MiB'],
  ['memory', { now: '512', next: 'current=1024' }, 'memory changed'],
  ['memory', { now: 'current=512', next: '1024' }, 'memory changed'],
];

test.each<Row>(
  SHOWN.map(
    ([key, setting, shown]): Row => [
      `shows ${key} from ${setting.now} to ${setting.next} as "${shown}"`,
      stop({ vmid: 200 }),
      [risk('pending-settings', 200, `[${shown}]`)],
      vmHas({ [key]: setting }),
    ],
  ),
)('the check pending-settings %s', (_name, ...row) => expectFindings(pendingSettingsCheck, ...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of guests that are not listed', [move({ vmid: 999 }), start({ vmid: 999 }), ha({ vmid: 999, how: 'add' }), ha({ vmid: 999, state: 'stopped' })], NOTHING],
  ['calls a setting without a next value removed', stop(), [risk('pending-settings', 103, '[cores removed]')], answering({ pendingSettings: async () => new Map([['cores', { now: '2' }]]) })],
])('the check pending-settings %s', (_name, ...row) => expectFindings(pendingSettingsCheck, ...row));
