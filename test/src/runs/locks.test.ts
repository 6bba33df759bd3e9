import { expect, test } from 'vitest';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { Store, StoredStep } from '../../../src/core/store/store.ts';
import { RunLocks } from '../../../src/runs/locks.ts';
import { CT, goldenRequest, requestOf, row, VM } from './scripted.ts';

/** Which locks a run holds, and who is in its way. */

/** The other run has begun, holds `held`, and has these rows in its journal. */
function storeWith(other?: RequestRecord, held: readonly string[] = [], rows: readonly StoredStep[] = []) {
  const owners = new Map(held.map((lock) => [lock, other?.id]));
  const lockHolder = async (locks: readonly string[], id: string) =>
    locks.map((lock) => owners.get(lock)).find((owner) => owner !== undefined && owner !== id);
  const store = {
    lockHolder,
    async lock(id: string, locks: readonly string[]) {
      const holder = await lockHolder(locks, id);
      if (holder === undefined) for (const lock of locks) owners.set(lock, id);
      return holder;
    },
    async unlock(id: string, locks: readonly string[]) {
      for (const lock of locks) if (owners.get(lock) === id) owners.delete(lock);
    },
    ...{ request: async () => other, requests: async () => (other ? [other] : []), steps: async () => rows },
  };
  const heldBy = (id: string) => [...owners.keys()].filter((lock) => owners.get(lock) === id).sort();
  return { store: store as unknown as Store, heldBy };
}

const [A, B] = ['guest/off/103', 'guest/off/201'];
const twoGuests = (first: Partial<PlannedStep> = {}) =>
  requestOf([{ ...startStep(CT), ...first }, startStep(VM)], { locks: [A, B, 'backup/off/ovh1'] });
const undo = [{ ...startStep(CT), needsMarker: false }];
const [drain, backup, revoke] = [goldenRequest('node-drain'), goldenRequest('backup-run'), goldenRequest('ssh-revoke')];
// The way through the jump host to 110 ends too.
const ACCESS = ['access/off/103', 'access/off/110'];
const emptied = [row(2, { name: 'check' }), row(3, { name: 'quiet', state: 'intent' })];

// biome-ignore format: this is a table
test.each<[string, RequestRecord, Parameters<typeof storeWith>, string | undefined, string[]]>([
  ['a run on two guests takes the first', twoGuests(), [], undefined, ['backup/off/ovh1', A]],
  ['it takes both if a failure undoes the first', twoGuests({ undo }), [], undefined, ['backup/off/ovh1', A, B]],
  ['but not if that step is independent', twoGuests({ undo, alone: true }), [], undefined, ['backup/off/ovh1', A]],
  ['when it is resumed, it takes no guest yet', { ...twoGuests(), state: 'running' }, [], undefined, ['backup/off/ovh1']],
  ['its second guest is held', twoGuests(), [backup, [B]], undefined, ['backup/off/ovh1', A]],
  ['its first guest is held', twoGuests(), [backup, [A]], 'backup-run', []],
  ['a drain works on its first guest', twoGuests(), [drain, ['nodes/off']], 'node-drain', []],
  ['a drain of an earlier release has that guest behind it', requestOf([startStep(CT)], { locks: [A] }), [drain, [A], emptied], undefined, [A]],
  ['a drain works on another guest', requestOf([startStep(VM)], { locks: [B] }), [{ ...drain, plan: { ...drain.plan, locks: [...drain.plan.locks, B] } }, ['nodes/off']], undefined, [B]],
  ['a lock that only ends like that of a guest lasts', requestOf(twoGuests().plan.steps, { locks: [A, B, 'new-guest/off'] }), [], undefined, [A, 'new-guest/off']],
  ['a run with one part holds even what no step names', requestOf([startStep(CT)], { locks: [A, B] }), [], undefined, [A, B]],
  ['a drain waits for other maintenance', drain, [backup, ['nodes/off']], 'backup-run', []],
  ['the end of access passes a drain', revoke, [drain, ['nodes/off']], undefined, [...ACCESS, A]],
  ['it passes a backup, without the lock of the guest', revoke, [backup, [A]], undefined, ACCESS],
  ['it waits for a move', revoke, [goldenRequest('ct-migrate'), [A]], 'ct-migrate', []],
  ['it waits for another lock of a backup', revoke, [backup, ACCESS], 'backup-run', []],
  ['a drain stores no lock of a guest or node', drain, [], undefined, ['nodes/off']],
  ['it waits for a run on one of its guests', drain, [backup, ['guest/off/110']], 'backup-run', []],
  ['and for a run on its node', drain, [backup, ['node/off/ovh1']], 'backup-run', []],
  ['the removal of a backup job holds all jobs', goldenRequest('backup-remove'), [], undefined, ['backup-job-removal/off', 'backup-job/off/weekly', 'backup-jobs/off']],
])('%s', async (_, request, others, holder, held) => {
  const { store, heldBy } = storeWith(...others);
  expect([await new RunLocks(store, request).takeToBegin(), heldBy(request.id)]).toEqual([holder, held]);
});

test('a run gives a guest back before it takes the next, once for each part', async () => {
  const { store, heldBy } = storeWith();
  const locks = new RunLocks(store, twoGuests());
  await locks.takeToBegin();
  expect([await locks.releaseBefore(0), await locks.releaseBefore(0), heldBy('r1')]).toEqual([
    true,
    false,
    ['backup/off/ovh1', A],
  ]);
  expect([await locks.releaseBefore(1), heldBy('r1')]).toEqual([true, ['backup/off/ovh1']]);
  expect([await locks.takeForStep(1), heldBy('r1')]).toEqual([undefined, ['backup/off/ovh1', B]]);
});

test('a step of a drain waits only for a run on its own guest, and takes nothing', async () => {
  const { store, heldBy } = storeWith(backup, ['guest/off/110']);
  const locks = new RunLocks(store, drain);
  expect([await locks.takeForStep(0), await locks.takeForStep(1), heldBy(drain.id)]).toEqual([
    undefined,
    'backup-run',
    [],
  ]);
});

test('a run that holds everything to its end neither gives back nor takes anything on its way', async () => {
  const { store, heldBy } = storeWith();
  const locks = new RunLocks(store, twoGuests({ undo }));
  await locks.takeToBegin();
  const onItsWay = [await locks.releaseBefore(1), await locks.takeForStep(1)];
  expect([onItsWay, heldBy('r1')]).toEqual([
    [false, undefined],
    ['backup/off/ovh1', A, B],
  ]);
});

test('a resumed drain gives back the locks that an earlier release has stored', async () => {
  const { store, heldBy } = storeWith(drain, drain.plan.locks);
  await new RunLocks(store, drain).releaseBefore(0);
  expect(heldBy(drain.id)).toEqual(['nodes/off']);
});

test.each(['backup-retention', 'backup-schedule'])('%s holds all backup jobs', async (command) => {
  const { store, heldBy } = storeWith();
  await new RunLocks(store, goldenRequest(command)).takeToBegin();
  expect(heldBy(command)).toContain('backup-jobs/off');
});

test.each([
  ['once the last backup of a destroy is made', 'last-backup-kept', 1, [A]],
  ['not before that backup', 'last-backup-kept', 0, ['backup/off/ovh1', A]],
  ['not at another gate', 'guest-running', 1, ['backup/off/ovh1', A]],
])('other backups of the node may begin %s', async (_, kind, n, held) => {
  const locks = [A, 'backup/off/ovh1'];
  const request = requestOf([startStep(CT), { ...startStep(CT), gate: { probes: [{ kind } as never], seconds: 0 } }], {
    locks,
  });
  const { store, heldBy } = storeWith(request, locks);
  await new RunLocks(store, request).releaseAfterLastBackup(n);
  expect(heldBy(request.id)).toEqual(held);
});
