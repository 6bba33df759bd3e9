import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { historyOfStop } from './sample-history.ts';

test('a request shows its calls, its risks, and which votes do not count any more', async () => {
  const card = await answerOf('approval show', { id: 'r-1' }, fourNodes(), { records: await historyOfStop() });
  expect(card.lines).toEqual([
    'Risk: This guest is tagged prod, so people depend on it.',
    '2026-11-15 14:01:11 bob approved (an older plan: does not count)',
    '2026-11-15 14:02:11 carol denied: not now',
  ]);
  expect(card.code).toEqual(['Forcing CT 117 wiki off\nPOST /nodes/ovh2/lxc/117/status/stop']);
  expect(card.facts).toContainEqual({ label: 'Expires', value: 'in 58 min' });
});
