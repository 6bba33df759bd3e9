import { expect, test } from 'vitest';
import { packJson, unpackJson } from '../../../adapters/store/packed-json.ts';

function memoryOf(guests: number) {
  const table = Object.fromEntries(Array.from({ length: guests }, (_, vmid) => [vmid, { vmid, name: 'crème 🍮' }]));
  return { gone: undefined, parts: { 'a "b"': { table, none: null, empty: {} }, other: { list: [1], table } } };
}

test('the memory of a small cluster is plain JSON, as earlier releases wrote it', async () => {
  const plain = JSON.stringify(memoryOf(60));
  expect(await packJson(memoryOf(60))).toBe(plain);
  expect(await unpackJson(plain)).toEqual(memoryOf(60));
});

test('that of a large cluster takes a fraction of the room, and comes back whole', async () => {
  const memory = memoryOf(4000);
  const text = await packJson(memory);
  expect(text.length).toBeLessThan(JSON.stringify(memory).length / 3);
  expect(await unpackJson(text)).toEqual(memory);
});
