import { expect, test } from 'vitest';
import { hideCopies } from '../../../../../src/core/backups/restore-tests/copies.ts';
import type { ClusterReader } from '../../../../../src/core/cluster/cluster.ts';

class Reader {
  readonly #guests = [
    { vmid: 100, node: 'pve', memoryUsed: 1 },
    { vmid: 101, node: 'pve', memoryUsed: 4 },
  ];
  guests = async () => this.#guests;
  guestsOf = this.guests;
  nodes = async () => [{ name: 'pve', memoryUsed: 10 }];
  contents = async () => [100, 101].map((vmid) => ({ vmid, content: 'images' }));
  async version() {
    return this.#guests.length;
  }
}

test('a view lacks a copy with its disks and memory, and its reader keeps them', async () => {
  const reader = new Reader() as unknown as ClusterReader;
  const view = hideCopies(reader, async () => [{ vmid: 101, node: 'pve', type: 'qemu' }]);
  for (const list of [view.guests(), view.guestsOf('pve'), view.contents('pve', 'local')])
    expect(await list).toMatchObject([{ vmid: 100 }]);
  expect(await view.nodes()).toMatchObject([{ memoryUsed: 6 }]);
  expect(await view.version()).toBe(2);
  expect(await reader.guests()).toHaveLength(2);
  expect(await reader.nodes()).toMatchObject([{ memoryUsed: 10 }]);
});

test('a guest with that number on another node is not the copy', async () => {
  const view = hideCopies(new Reader() as never, async () => [{ vmid: 101, node: 'other', type: 'qemu' }]);
  expect(await view.guests()).toHaveLength(2);
});
