import { expect, test } from 'vitest';
import { wantsChanges, wantsNodeAccounts } from '../../../../src/cli/init/scope.ts';

test.each([
  ['watch', false, false],
  ['change', true, false],
  ['everything', true, true],
])('how much the bot may do: %s allows changes: %s, and accounts on the nodes: %s', (scope, ...wanted) => {
  const answers = new Map([['scope', scope]]);
  expect([wantsChanges(answers), wantsNodeAccounts(answers)]).toEqual(wanted);
});
