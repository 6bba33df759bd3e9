import { expect, test } from 'vitest';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { orRefusal } from '../../support/commands/outcomes.ts';

test.each<[string, Record<string, string>, RegExp]>([
  ['a history is not passed off as one of failures', { history: 'yes', failed: 'yes' }, /^failed: narrows only/],
  ['nor as one of a single type', { history: 'yes', type: 'vzdump' }, /^type: narrows only/],
  ['a list of tasks is not passed off as a later page', { page: '2' }, /^Only a history has pages/],
  ['a list of tasks can be narrowed', { failed: 'yes' }, /^answered$/],
])('%s', async (_, options, expected) => {
  const ask = () => answerOf('task list', options, fourNodes()).then(() => 'answered');
  expect(await orRefusal(ask, ({ why }) => why)).toMatch(expected);
});
