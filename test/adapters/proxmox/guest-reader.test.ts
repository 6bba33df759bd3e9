import { expect, test } from 'vitest';
import { readerOfAnswers } from './reader-of-answers.ts';

// biome-ignore format: this is a table
test.each<[string, string, string | undefined, string, string | undefined, string]>([
  ['a blank container of a node that is off has its remembered name', 'lxc', 'CT103', 'offline', 'wiki', 'wiki'],
  ['so has a blank VM', 'qemu', 'VM 103', 'offline', 'wiki', 'wiki'],
  ['so has a guest that is listed without a name', 'lxc', undefined, 'online', 'wiki', 'wiki'],
  ['a blank guest that is not remembered keeps its name', 'lxc', 'CT103', 'offline', undefined, 'CT103'],
  ['on a node that runs, such a name is the guest’s own', 'lxc', 'CT103', 'online', 'wiki', 'CT103'],
  ['so is the name of another number', 'lxc', 'CT104', 'offline', 'wiki', 'CT104'],
])('%s', async (_, type, name, status, remembered, expected) => {
  const resources = [
    { id: 'node/ovh1', type: 'node', node: 'ovh1', status },
    { id: 'node/ovh2', type: 'node', node: 'ovh2', status: 'offline' },
    { id: 'storage/ovh1/nas', type: 'storage', node: 'ovh1', storage: 'nas', status: 'available' },
    { id: `${type}/103`, type, node: 'ovh1', vmid: 103, name, status: 'stopped' },
  ];
  const reader = readerOfAnswers({ '/cluster/resources': resources }, async () => (remembered ? { name: remembered } : undefined));
  expect(await reader.guests()).toMatchObject([{ name: expected }]);
});
