import { expect, test } from 'vitest';
import { loadReadResults, saveReadResults } from '../../../../src/core/backups/read-results.ts';

function site(settings: Record<string, string> = {}) {
  const store = {
    setting: async (name: string) => settings[name],
    saveSetting: async (name: string, value: string) => void Object.assign(settings, { [name]: value }),
  };
  return { settings, store, clock: { now: () => 5000 } };
}
const result = (name: string, passed: boolean, at: number) => ({ volid: `pbs:backup/ct/${name}`, passed, at });

test('a failure that 0.10.0 has stored is dated once, and ends with a pass', async () => {
  const parts = site({ 'unpack-failures/lab': '["pbs:backup/ct/101/a"]' });
  await loadReadResults(parts, 'lab');
  parts.clock.now = () => 9000;
  expect(await loadReadResults(parts, 'lab')).toEqual([{ ...result('101/a', false, 5), isUndated: true }]);
  await saveReadResults(parts, 'lab', [result('101/a', true, 8), result('102/a', false, 9)]);
  expect(parts.settings['unpack-failures/lab']).toBe('["pbs:backup/ct/102/a"]');
});

test('a failure that 0.10.0 has added after a downgrade joins the results that were kept', async () => {
  const kept = [result('101/a', false, 1), result('102/a', true, 2)];
  const failures = ['pbs:backup/ct/101/a', 'pbs:backup/ct/103/a'];
  const parts = site({ 'read-results/lab': JSON.stringify(kept), 'unpack-failures/lab': JSON.stringify(failures) });
  expect(await loadReadResults(parts, 'lab')).toEqual([...kept, { ...result('103/a', false, 5), isUndated: true }]);
});

test('an earlier result does not replace a later one', async () => {
  const parts = site();
  for (const one of [result('101/a', false, 9), result('101/a', true, 8)]) await saveReadResults(parts, 'lab', [one]);
  expect(await loadReadResults(parts, 'lab')).toEqual([result('101/a', false, 9)]);
});

/** The test of that night's backup, an hour after it was made. */
const tested = (vmid: number, night: number, passed: boolean) =>
  result(`${vmid}/${new Date(night * 86_400_000).toISOString()}`, passed, night * 86_400 + 3600);
const years = (vmid: number, passed: boolean) => Array.from({ length: 1001 }, (_, n) => tested(vmid, 3 + n, passed));

test.each([101, 102])('years of tests of %i push out old passes, but no failure or its answer', async (vmid) => {
  const parts = site();
  const lasting = [tested(101, 1, false), tested(101, 2, true)];
  await saveReadResults(parts, 'lab', [...lasting, ...years(vmid, true)]);
  expect(await loadReadResults(parts, 'lab')).toEqual([...lasting, ...years(vmid, true).slice(1)]);
});

test('only the last 1000 failures are kept', async () => {
  const parts = site();
  await saveReadResults(parts, 'lab', years(101, false));
  expect(await loadReadResults(parts, 'lab')).toEqual(years(101, false).slice(1));
});

test('a failure is not lost when a pass is saved at the same time', async () => {
  const parts = site();
  const results = [tested(101, 1, false), tested(102, 2, true)];
  await Promise.all(results.map((one) => saveReadResults(parts, 'lab', [one])));
  expect(await loadReadResults(parts, 'lab')).toEqual(results);
});
