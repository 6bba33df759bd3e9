import { expect, test } from 'vitest';
import { answerOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';

test.each([true, false])('list has containers, and VMs only for who may list them: %s', async (mayListVms) => {
  const { table } = await answerOf('list', {}, fourNodes(), { may: (action) => action !== 'vm.list' || mayListVms });
  expect(['robotoff', 'win'].map((name) => JSON.stringify(table).includes(name))).toEqual([true, mayListVms]);
});
