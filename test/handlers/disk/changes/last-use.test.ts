import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { caseOf } from '../../checks/cases.ts';

test('a disk that the bot has not set aside is not taken for a spare copy', async () => {
  const { options, world } = caseOf('disk remove');
  expect((await planOf('disk remove', options, world())).risks).toMatchObject([{ code: 'no-known-copy' }]);
});
