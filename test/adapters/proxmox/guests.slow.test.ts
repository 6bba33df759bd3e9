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
