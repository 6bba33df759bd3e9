import { expect, test } from 'vitest';
import { guestsFrom } from '../../../adapters/proxmox/guests.ts';
import { ResourcesAnswer } from '../../../src/core/pve/answers/for-commands.ts';

test('a guest of a dead node is of unknown status at once, and later loses its name', () => {
  const rows = (status: string, name?: string) =>
    ResourcesAnswer.parse([
      { type: 'node', node: 'ovh2', status },
      { type: 'lxc', vmid: 103, node: 'ovh2', status: name ? 'running' : 'unknown', ...(name ? { name } : {}) },
    ]);
  expect(guestsFrom(rows('online', 'robotoff'))).toMatchObject([{ name: 'robotoff', status: 'running' }]);
  expect(guestsFrom(rows('offline', 'robotoff'))).toMatchObject([{ name: 'robotoff', status: 'unknown' }]);
  expect(guestsFrom(rows('offline'))).toMatchObject([{ name: '', status: 'unknown' }]);
});

test('the list of guests leaves out templates', () => {
  const rows = [0, 1].map((template) => ({ type: 'qemu', vmid: 200 + template, node: 'ovh2', template }));
  expect(guestsFrom(ResourcesAnswer.parse(rows))).toMatchObject([{ vmid: 200 }]);
});
