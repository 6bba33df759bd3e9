import { expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';

const text = (card: Card) => [card.title, ...(card.lines ?? [])].join('\n');

test('nodes show who is down and that their guests are unknown', async () => {
  const card = await answerOf('node list', {}, withNodesOff(fourNodes(), 'ovh2'));
  expect(card.title).toBe('1 of 4 nodes UNREACHABLE: ovh2');
  expect(card.table?.rows[1]).toEqual(['ovh2', 'UNREACHABLE', '', '', '', '1 unknown']);
  const node = await answerOf('node show', { node: 'ovh2' }, withNodesOff(fourNodes(), 'ovh2'));
  expect(node.title).toBe('Node UNREACHABLE: ovh2');
  expect(text(node)).toContain(
    'The guests of this node may still be running, so do not start them elsewhere. 117 wiki',
  );
});
