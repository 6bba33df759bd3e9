import { expect, test } from 'vitest';
import { refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

test('only an exception that exists can be ended', async () => {
  expect((await refusalOf('rules enforce', { vmid: '117', rule: 'swap' }, fourNodes())).why).toBe(
    'The guest has no exception from the rule swap',
  );
});
