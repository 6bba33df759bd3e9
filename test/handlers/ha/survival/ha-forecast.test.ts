import { expect, test } from 'vitest';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { list, withHa } from '../listed-guests.ts';

const last = async (world: FakeWorld) => (await list(world)).table?.rows[0]?.[1];

test('a guest that could land without its disks is not protected', async () => {
  const world = withHa(({ homes }) => homes!.splice(0));
  const card = await list(world);
  expect(card.title).toBe('HA: 1 of 1 guest NOT protected: cluster off');
  expect(card.table?.rows[0]?.[1]).toBe('may not start: ovh2 has no replica');
  expect(card.table?.rows[0]?.at(-1)).toBe('any node');
  expect(card.lines).toEqual(['Next: /pve ha set vmid:103 nodes:ovh1,ovh3 strict:yes']);
});

test('a replica that was never complete is none', async () => {
  const world = withHa((it) => {
    it.states = it.states.map((state) => ({ ...state, ...copiedAt(0) }));
  });
  expect(await last(world)).toBe(
    'starts with old data, or not at all: replication 103-0 to ovh3 has not finished a copy yet',
  );
});

test('with the only other allowed node off, a guest waits', async () => {
  const world = withHa((it) => {
    it.nodes[2] = { ...it.nodes[2]!, online: false };
  });
  expect(await last(world)).toBe('waits: no other node may take it now');
});
