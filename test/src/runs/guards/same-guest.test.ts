import { describe, expect, test } from 'vitest';
import { type ChangedGuest, isGuestChange } from '../../../../src/core/changes/change.ts';
import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import type { CurrentGuest, GuestLookup } from '../../../../src/core/cluster/guest-lookup.ts';
import { backupStep } from '../../../../src/core/operations/backups.ts';
import { protectionStep, renameStep } from '../../../../src/core/operations/guest/config.ts';
import { createCtStep } from '../../../../src/core/operations/guest/create-ct.ts';
import { destroyStep } from '../../../../src/core/operations/guest/destroy.ts';
import { rebootStep, shutdownStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../../src/core/operations/guest/settings.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { nodeProgramStep } from '../../../../src/core/operations/node-verb.ts';
import { removeReplicationStep, switchReplicationStep } from '../../../../src/core/operations/replication.ts';
import { rollbackStep } from '../../../../src/core/operations/snapshots.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { nodeCall } from '../../../../src/core/verbs/call.ts';
import { SameGuestCheck } from '../../../../src/runs/guards/same-guest.ts';
import type { RunnerParts } from '../../../../src/runs/runner-hooks.ts';
import {
  CT,
  current,
  failed,
  goldenSteps,
  inTurn,
  JumpingClock,
  move,
  note,
  requestOf,
  START,
  VM,
} from '../scripted.ts';

/** Before each call, the number must still belong to the guest that was approved. Each case is about its last step. */

interface Scenario {
  readonly steps?: readonly PlannedStep[];
  /** How the guest in the plan differs from CT 103. */
  readonly planned?: Partial<ChangedGuest>;
  /** What the reads find, in turn. Without it, no read is expected. */
  readonly found?: readonly (CurrentGuest | undefined | Error)[];
  readonly lookup?: Partial<GuestLookup>;
  readonly lostLocks?: readonly string[];
  readonly n?: number;
}

function checkOf({ steps = [startStep(CT)], planned, found = [], lookup, lostLocks = [], n }: Scenario) {
  const guest = { ...CT, cluster: 'off', tags: [], protected: false, identity: 'mac', actions: [] };
  const guests = [
    { ...guest, vmid: 999, identity: 'bystander' },
    { ...guest, ...planned },
  ];
  const clock = new JumpingClock();
  const parts = { clock, store: { lostLocks: async () => lostLocks } } as unknown as RunnerParts;
  const guestLookup = { find: inTurn(found), wasDestroyed: async () => false, ...lookup } as GuestLookup;
  const check = new SameGuestCheck(requestOf(steps, { guests }), guestLookup, parts, new AbortController().signal);
  return { check, clock, n: n ?? steps.length - 1 };
}

const is = (more: Partial<CurrentGuest> = {}) => [current(CT, more)];
const after = (first: PlannedStep) => [first, startStep(CT)];
const ANOTHER = /another guest now has this number/;
const silent = failed('ovh1 is silent');
const create = createCtStep('ovh1', 103, 'web', {});
const destroyed = { wasDestroyed: async () => true };
const noCard = { planned: { identity: undefined }, found: is({ identity: undefined }) };
const [haRemoval, haAddition] = [goldenSteps('ha-remove'), goldenSteps('ha-add')];
const inPlanOf = (steps: readonly PlannedStep[]) => ({ vmid: changesOfPlan({ steps }).find(isGuestChange)!.vmid });
const recovery = goldenSteps('ct-recover');

const restoreStep = {
  ...create,
  probe: { ...CT, kind: 'guest-replaced' },
  call: { ...create.call, params: { vmid: 103, restore: 1, force: 1, ostemplate: 'nas:backup/vzdump-lxc-103.tar' } },
} as unknown as PlannedStep;

const swap = (vmid: number) =>
  nodeProgramStep(
    nodeCall({ cluster: 'off', node: 'ovh1' }, 'guest.return', { vmid, type: 'lxc', to: 'ovh1', aside: 'd' }),
    { name: 'swap', says: 'Swapping' },
  );
const uid = 'a'.repeat(20);
const registeredAnew = { planned: { pveIdentity: { uid, rtime: 2 } }, found: is({ pveIdentity: { uid, rtime: 1 } }) };

// biome-ignore format: this is a table
test.each<[string, Scenario, RegExp | undefined]>([
  ['the guest is the same', { found: is(), lookup: destroyed }, undefined],
  ['it is gone', { found: [undefined] }, /does not exist/],
  ['it is gone, and was to be destroyed', { steps: [destroyStep(CT, 'mac')], found: [undefined] }, undefined],
  ['it is gone, and its replication was to be removed', { steps: [removeReplicationStep('103-0')], found: [undefined] }, undefined],
  ['it is gone, and its replication was to be disabled', { steps: [switchReplicationStep('103-0', true)], found: [undefined] }, /does not exist/],
  ['it is gone, and comes back in a later step', { steps: [switchReplicationStep('103-0', true), create], n: 0 }, undefined],
  ['it is gone, and another one comes later', { steps: [startStep(CT), createCtStep('ovh1', 104, 'b', {})], n: 0, found: [undefined] }, /does not exist/],
  ['it is gone, and was to leave HA', { steps: haRemoval, n: 0, planned: inPlanOf(haRemoval), found: [undefined] }, undefined],
  ['it is gone, and was to join HA', { steps: haAddition, n: 0, planned: inPlanOf(haAddition), found: [undefined] }, /does not exist/],
  ['it is gone, and a later step only starts it', { steps: [protectionStep(CT, true), startStep(CT)], n: 0, found: [undefined] }, /does not exist/],
  ['it is gone, and was made by an earlier step', { steps: after(create), found: [undefined] }, /does not exist/],
  ['the plan does not know it', { planned: { vmid: 104 } }, undefined],
  ['the run has replaced it by a backup', { steps: [restoreStep, startStep(CT)], found: is({ identity: 'other' }) }, undefined],
  ['the run has set something else, and it has another name', { steps: after(protectionStep(CT, true)), found: is({ name: 'db' }) }, /another name/],
  ['it is to be made', { steps: [create] }, undefined],
  ['it is a VM now', { found: is({ type: 'qemu' }) }, ANOTHER],
  ['it has another MAC address', { found: is({ identity: 'other' }) }, ANOTHER],
  ['the run has given it that address', { steps: after(settingsStep('sizes', CT, { cores: 1, net0: 1 }, {})), found: is({ identity: 'other' }) }, undefined],
  ['the run has set something else', { steps: after(protectionStep(CT, true)), found: is({ identity: 'other' }) }, ANOTHER],
  ['the run has rolled it back', { steps: [protectionStep(CT, true), ...after(rollbackStep(CT, 'a'))], found: is({ identity: 'other', name: 'old' }) }, undefined],
  ['the run has rolled another guest back', { steps: after(rollbackStep(VM, 'a')), found: is({ identity: 'other' }) }, ANOTHER],
  ['this very step is to roll it back', { steps: [rollbackStep(CT, 'a')], found: is({ identity: 'other' }) }, ANOTHER],
  ['it has another time of registration', registeredAnew, ANOTHER],
  ['the run has given it a kept config with that time', { ...registeredAnew, steps: after(swap(103)) }, undefined],
  ['the run has given it a kept config with another name and address', { steps: after(swap(103)), found: is({ identity: 'other', name: 'old' }) }, undefined],
  ['the run has given another guest a kept config', { ...registeredAnew, steps: after(swap(104)) }, ANOTHER],
  ['this very step is to give it a kept config', { ...registeredAnew, steps: [swap(103)] }, ANOTHER],
  ['it has no network card', noCard, undefined],
  ['it has none, and its number was destroyed since', { ...noCard, lookup: destroyed }, ANOTHER],
  ['it has another name', { found: is({ name: 'db' }) }, /another name/],
  ['its name cannot be read', { found: is({ name: '' }) }, undefined],
  ['the plan knew no name', { planned: { name: '' }, found: is() }, undefined],
  ['the run has renamed it', { steps: after(renameStep(CT, 'db')), found: is({ name: 'db' }) }, undefined],
  ['the run has renamed a VM', { steps: [renameStep(VM, 'db'), startStep(VM)], planned: VM, found: [current(VM, { name: 'db' })] }, undefined],
  ['the run has made it', { planned: { isNew: true }, found: is({ description: 'bascule:r1', identity: 'new' }) }, undefined],
  ['another run has made it', { planned: { isNew: true }, found: is({ description: 'bascule:r12' }) }, ANOTHER],
  ['it is on another node', { found: is({ node: 'ovh2' }) }, /is on ovh2 now/],
  ['it is where the step would move it', { steps: [move(CT, 'ovh2')], found: is({ node: 'ovh2' }) }, undefined],
  ['it is on a third node', { steps: [move(CT, 'ovh2')], found: is({ node: 'ovh3' }) }, /is on ovh3 now/],
  ['it is on another node, which a job does not mind', { steps: [switchReplicationStep('103-0', true)], found: is({ node: 'ovh2' }) }, undefined],
  ['it runs, and was to be moved while off', { steps: [move(CT, 'ovh2', false)], found: is() }, /^CT 103 web /],
  ['its node answers at the third try', { found: [silent, silent, ...is()] }, undefined],
  ['its node would answer at the fourth', { found: [silent, silent, silent, ...is()] }, /could not be checked first: ovh1 is silent/],
  ['its node was off at planning', { planned: { protected: 'unknown' } }, undefined],
  ['it is being recovered', { steps: recovery, planned: { vmid: 117 } }, undefined],
  ['another guest is being recovered', { steps: [...recovery, startStep(CT)], found: [undefined] }, /does not exist/],
  ['the plan knows its number in another cluster only', { planned: { cluster: 'lab' } }, undefined],
  ['it goes down with its node', { steps: [nodePowerStep('ovh1', 'reboot', { goes: [103] })] }, undefined],
  ['it is shut down by itself', { steps: [shutdownStep(CT, 60)], found: [undefined] }, /does not exist/],
  ['access to it ends', { steps: goldenSteps('ssh-revoke'), n: 1 }, undefined],
  ['a recovery has taken it', { lostLocks: ['guest/off/103'] }, /recovery has taken over/],
  ['a recovery has taken another guest', { lostLocks: ['guest/off/104'], found: is() }, undefined],
])('before a step: %s', async (_, scenario, objection) => {
  const { check, n } = checkOf(scenario);
  expect(await check.objectionToStep(n)).toEqual(objection && expect.stringMatching(objection));
});

test.each<[string, Scenario, RegExp | undefined]>([
  ['it has moved', { found: is({ node: 'ovh2' }) }, undefined],
  ['it is gone', { found: [undefined] }, undefined],
  ['it cannot be read', { found: [silent] }, undefined],
  ['the run has made it', { planned: { isNew: true } }, undefined],
  ['this very step has renamed it', { steps: [renameStep(CT, 'db')], found: is({ name: 'db' }) }, undefined],
  ['it is another guest', { found: is({ identity: 'other' }) }, ANOTHER],
  ['a recovery has taken it', { lostLocks: ['guest/off/103'] }, /recovery has taken over/],
])('before a repeat or an undo: %s', async (_, scenario, objection) => {
  const { check, n } = checkOf(scenario);
  expect(await check.objectionToRepeatOrUndo(n)).toEqual(objection && expect.stringMatching(objection));
});

describe('a step has failed after 60 s', () => {
  const off = { status: 'stopped' } as const;
  const [moves, backsUp] = [[move(CT, 'ovh2')], [backupStep(CT, 'nas', 'zstd')]];
  const DOWN = /is down on ovh1.*\nNext: \{root\}ct start vmid:103$/;

  // With two reads, the first is the one before the step. With one, the bot was restarted since.
  // biome-ignore format: this is a table
  test.each<[string, Scenario, RegExp]>([
    ['it ran, and is off', { steps: backsUp, found: [...is(), ...is(off)] }, DOWN],
    ['it is off and locked', { steps: moves, found: is({ ...off, lock: 'migrate' }) }, /pct unlock 103, then \{root\}ct start/],
    ['a VM is off and locked', { steps: [move(VM, 'ovh2')], planned: VM, found: [current(VM, { ...off, lock: 'migrate' })] }, /qm unlock 201, then \{root\}vm start/],
    ['it was off before', { steps: moves, found: [...is(off), ...is(off)] }, /^$/],
    ['the plan says that it ran', { steps: moves, found: is(off) }, DOWN],
    ['the plan says that it was off', { steps: [move(CT, 'ovh2', false)], found: is(off) }, /^$/],
    ['the plan does not say', { steps: backsUp, found: is(off) }, /^$/],
    ['the step interrupts nothing', { steps: [protectionStep(CT, true)], found: [...is(), ...is(off)] }, /^$/],
    ['it was to be shut down', { steps: [shutdownStep(CT, 60)], found: is(off) }, /^$/],
    ['it was to be rebooted', { steps: [rebootStep(CT, 60)], found: is(off) }, DOWN],
    ['it is half rolled back', { steps: [rollbackStep(CT, 'a')], found: [...is(off), ...is(off)] }, /^$/],
    ['it cannot be read', { steps: moves, found: [silent] }, /^$/],
    ['its state is unknown', { steps: moves, found: is({ status: 'unknown', uptime: 1 }) }, /^$/],
    ['it is another guest', { steps: moves, found: is({ ...off, identity: 'other' }) }, /^$/],
    ['it has another process', { steps: moves, found: [...is({ pid: 1 }), ...is({ pid: 2, node: 'ovh2' })] }, /was interrupted.*ovh2/],
    ['it has the same process', { steps: moves, found: [...is({ pid: 1 }), ...is({ pid: 1, uptime: 1 })] }, /^$/],
    ['it is younger than the step', { steps: moves, found: [...is({ pid: 1 }), ...is({ uptime: 59 })] }, /was interrupted/],
    ['it is as old as the step', { steps: moves, found: is({ pid: 2, uptime: 60 }) }, /^$/],
    ['a VM is younger than the step, and the bot was restarted', { steps: [move(VM, 'ovh2')], planned: VM, found: [current(VM, { uptime: 59, node: 'ovh2' })] }, /was interrupted/],
    ['nothing tells its age', { steps: moves, found: is() }, /^$/],
    ['it is gone', { steps: moves, found: [undefined] }, /^$/],
    ['a VM has moved live', { steps: [move(VM, 'ovh2')], planned: VM, found: [current(VM, { pid: 1 }), current(VM, { pid: 2, node: 'ovh2' })] }, /^$/],
    ['a VM has another process on its node', { steps: [move(VM, 'ovh2')], planned: VM, found: [current(VM, { pid: 1 }), current(VM, { pid: 2 })] }, /was interrupted/],
  ])('%s', async (_, scenario, lines) => {
    const { check, n } = checkOf(scenario);
    if (scenario.found?.length === 2) await check.objectionToStep(n);
    expect((await check.interruptions(n, START - 60_000)).join('\n')).toMatch(lines);
  });

  test('a guest that is half rolled back is not offered to be started', async () => {
    const { check, n } = checkOf({ steps: [rollbackStep(CT, 'a')], found: [...is(), ...is(off)] });
    await check.objectionToStep(n);
    expect(await check.interruptions(n, START)).toEqual([expect.stringContaining('is down')]);
  });
});

test.each<[string, (string | undefined | Error)[], CurrentGuest['status'] | undefined, boolean]>([
  ['was started since and is off', [undefined, 'UPID:2'], 'stopped', true],
  ['was started before and since, and is off', ['UPID:1', 'UPID:2'], 'stopped', true],
  ['was started since and runs', [undefined, 'UPID:2'], 'running', false],
  ['was started since and is gone', [undefined, 'UPID:2'], undefined, false],
  ['was started only just before', ['UPID:1', 'UPID:1'], 'stopped', false],
  ['was not started', [undefined], 'stopped', false],
  ['has tasks that cannot be read', [silent], 'stopped', false],
])('after a reboot, a guest that %s', async (_, starts, status, hasStoppedAgain) => {
  const { check, n } = checkOf({ found: [status && current(CT, { status })], lookup: { lastStart: inTurn(starts) } });
  await check.noteStartBeforeReboot(n);
  expect(await check.hasStoppedAgain(n, START)).toBe(hasStoppedAgain);
});

test.each([
  [is({ node: 'ovh2' }), 'ovh2'],
  [[undefined], null],
  [[silent], undefined],
])('a guest that is gone is told from one that cannot be read: %#', async (found, place) => {
  expect(await checkOf({ found }).check.locateGuestOfStep(0)).toBe(place);
});

test.each<(check: SameGuestCheck) => Promise<unknown>>([
  (check) => check.objectionToStep(0),
  (check) => check.readGuestOfStep(0),
  (check) => check.locateGuestOfStep(0),
  (check) => check.hasStoppedAgain(0, START),
])('a bug is not taken for a node that is silent: %#', async (ask) => {
  const bug = new TypeError('bug');
  await expect(
    ask(checkOf({ found: [bug, ...is()], lookup: { lastStart: inTurn<string>([bug]) } }).check),
  ).rejects.toBe(bug);
});

test('a guest is read where its step expects it, and a silent node is asked again after 1 s and 5 s', async () => {
  const asked: unknown[] = [];
  const find = async (guest: unknown) => {
    asked.push(guest);
    throw silent;
  };
  const { check, clock } = checkOf({ steps: [startStep({ ...CT, node: 'ovh2' })], lookup: { find } });
  await check.objectionToStep(0);
  expect([asked, clock.elapsedMs]).toEqual([Array(3).fill({ node: 'ovh2', type: 'lxc', vmid: 103 }), 6000]);
});

test('starts are looked for from a minute before a reboot, and then from the reboot on', async () => {
  const asked: number[] = [];
  const { check } = checkOf({ lookup: { lastStart: async (_guest, since) => void asked.push(since) } });
  await check.noteStartBeforeReboot(0);
  await check.hasStoppedAgain(0, START + 5);
  expect(asked).toEqual([START - 60_000, START + 5]);
});

test('a step about no guest reads none', async () => {
  const { check } = checkOf({ steps: [note()] });
  const answers = [check.readGuestOfStep(0), check.locateGuestOfStep(0), check.hasStoppedAgain(0, START)];
  expect(await Promise.all(answers)).toEqual([undefined, undefined, false]);
});
