import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';

test('the guests of an unreachable node may still be running', async () => {
  const node = await answerOf('node show', { node: 'ovh2' }, withNodesOff(fourNodes(), 'ovh2'));
  expect(node.title).toBe('Node UNREACHABLE: ovh2');
  expect(node.lines?.join('\n')).toContain(
    'The guests of this node may still be running, so do not start them elsewhere. 117 wiki',
  );
});
