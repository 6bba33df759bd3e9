import { expect, test } from 'vitest';
import { z } from 'zod';
import { readOwnMemory, readScheduleMemory } from '../../../../src/core/store/schedule-memory.ts';

const PLACE = { cluster: 'off', schedule: 'night' };
const KEPT = 'automation/off/night/kept';
const COPY = 'automation/off/night/unreadable';
const schema = z.object({ seen: z.number() });

function partsWith(stored: string | undefined) {
  const settings = new Map([[KEPT, stored]]);
  const logged: unknown[] = [];
  const store = {
    setting: async (key: string) => settings.get(key),
    saveSetting: async (key: string, value: string) => void settings.set(key, value),
  };
  return { settings, logged, store, log: { warn: (fields: unknown) => void logged.push(fields) } };
}

test.each([
  ['{"seen":1}', { seen: 1 }],
  ['null', undefined],
  [undefined, undefined],
])('the memory %s is read without a word', async (stored, memory) => {
  const parts = partsWith(stored);
  expect(await readOwnMemory(parts, PLACE, schema)).toEqual(memory);
  expect(await readScheduleMemory(parts, PLACE, schema)).toEqual(memory);
  expect([parts.logged, parts.settings.size]).toEqual([[], 1]);
});

test.each(['{"seen":"x"}', '{"seen'])(
  'a schedule sets the unreadable memory %s aside, and logs that once',
  async (stored) => {
    const parts = partsWith(stored);
    for (const _ of [1, 2]) expect(await readOwnMemory(parts, PLACE, schema)).toBeUndefined();
    expect(parts.logged).toEqual([expect.objectContaining({ ...PLACE, copy: COPY })]);
    expect(parts.settings.get(COPY)).toBe(stored);
  },
);

test('another reader logs an unreadable memory, and writes nothing', async () => {
  const parts = partsWith('{"seen":"x"}');
  expect(await readScheduleMemory(parts, PLACE, schema)).toBeUndefined();
  expect([parts.logged, parts.settings.size]).toEqual([[{ ...PLACE, why: expect.stringContaining('seen: ') }], 1]);
});
