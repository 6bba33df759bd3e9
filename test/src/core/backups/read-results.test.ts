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

test('an earlier result does not replace a later one', async () => {
  const parts = site();
  for (const one of [result('101/a', false, 9), result('101/a', true, 8)]) await saveReadResults(parts, 'lab', [one]);
  expect(await loadReadResults(parts, 'lab')).toEqual([result('101/a', false, 9)]);
});

test('years of nightly tests push out neither a failure nor the pass that answers it', async () => {
  const parts = site();
  const lasting = [result('101/a', false, 1), result('101/b', true, 2)];
  const nightly = Array.from({ length: 1001 }, (_, night) => result(`102/${night}`, true, 3 + night));
  await saveReadResults(parts, 'lab', [...lasting, ...nightly]);
  expect(await loadReadResults(parts, 'lab')).toEqual([...lasting, ...nightly.slice(1)]);
});
