import { expect, test } from 'vitest';
import type { Card } from '../../src/core/chat/card.ts';
import { answerOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';

test('list has containers and VMs together, and no VM for somebody who may not list those', async () => {
  const names = (card: Card) => card.table?.rows.map(([name]) => name);
  const card = await answerOf('list', {}, fourNodes());
  expect(card.title).toMatch(/^4 guests, /);
  expect(names(card)).toEqual(['CT 103 robotoff', 'CT 110 metabase', 'CT 117 wiki', 'VM 200 win']);
  const limited = await answerOf('list', {}, fourNodes(), { may: (action) => action !== 'vm.list' });
  expect(names(limited)).toEqual(['103 robotoff', '110 metabase', '117 wiki']);
});
