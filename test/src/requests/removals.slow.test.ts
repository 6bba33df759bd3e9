import { expect, test, vi } from 'vitest';
import { Removals } from '../../../src/requests/removals.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('an old removal costs one read for each call, and a late request is cancelled within a minute', async () => {
  let now = 1_795_000_000_000;
  const store = { keptRecords: vi.fn(() => [{ key: 'oscar', run: 'r1' }]), requests: vi.fn((): object[] => []) };
  const [cancel, isUnchecked] = [vi.fn(), vi.fn()];
  const removals = new Removals({
    store,
    isUnchecked,
    clock: { now: () => now },
    people: { removed: { load() {}, has: (id: string) => id === 'oscar' }, nameOf: String },
    requests: { cancel },
    readmissions() {},
  } as never);
  await removals.apply();
  store.requests.mockClear().mockReturnValue([{ id: 'late', requester: 'oscar', votes: [] }]);
  await removals.apply();
  expect(store.keptRecords).toHaveBeenCalledTimes(2);
  expect(store.requests).not.toHaveBeenCalled();

  now += 60_000;
  isUnchecked.mockReturnValueOnce(true);
  await removals.apply();
  expect(cancel).not.toHaveBeenCalled();
  await removals.apply();
  expect(cancel).toHaveBeenCalledWith('late', 'bot', [], 'the access of oscar was removed');
});

test('person remove locks the person out, ends their requests, and takes back their approvals', async () => {
  const { alice, nina, oscar, becomes } = await openTestWorld();
  await alice.says('ct reboot 103 at:22:00');
  await oscar.clicks('Approve');
  await becomes('approved', 'ct reboot');
  await oscar.says('ct stop 120');
  await becomes('waiting', 'ct stop');
  await oscar.says('ct start 115 at:22:00');
  await oscar.clicks('Confirm', 'start CT 115');
  await becomes('approved', 'ct start');
  await alice.says('person remove @oscar');
  await nina.clicks('Approve', 'remove all access');
  await becomes('withdrawn', 'ct stop');
  await becomes('withdrawn', 'ct start');
  expect(await becomes('waiting', 'ct reboot')).toMatchObject({ votes: [] });
  await oscar.says('ct list');
  await oscar.reads('Your access was removed');
});
