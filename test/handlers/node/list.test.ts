import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';

test('node list shows the CPU load and memory of each node, or that it is unreachable', async () => {
  const card = await answerOf('node list', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(card.title).toBe('1 of 4 nodes UNREACHABLE: ovh2');
  expect(card.table?.rows[1]).toEqual(['ovh2', 'UNREACHABLE', '', '', '', '1 unknown']);
  expect(card.table?.rows[0]?.join()).toMatch(/^ovh1,up,\d+ %,.*64 GiB/);
});

test('its Details give the versions of the nodes that are up, and equal ones once', async () => {
  const { details } = await answerOf('node list', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(details).toEqual([expect.stringMatching(/^ovh1, ovh3, ovh4: Proxmox VE \d.*, kernel \d/)]);
});
