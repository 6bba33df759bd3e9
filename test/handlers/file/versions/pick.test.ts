import { expect, test } from 'vitest';
import { meansVersionOnOwnNode } from '../../../../handlers/file/versions/pick.ts';
import { without } from '../../../support/commands/outcomes.ts';
import { contextOf, expectFileOutcome, old, type Row, restore, VZDUMP_NAME } from '../scenario.ts';

test.each([
  ['daily', true],
  ['ovh1:daily', true],
  ['ovh3:daily', false],
  ['OVH3:d', false],
  ['autosnap_02:00:01', true],
  ['ovh3:', true],
  [':ovh3:daily', true],
  [VZDUMP_NAME, false],
])('from:%s is looked for on the guest’s own node: %s', async (from, expected) => {
  const context = contextOf({});
  expect(await meansVersionOnOwnNode(await context.reader.findGuest('103'), from, context)).toBe(expected);
});

test.each<Row>([
  [
    'takes the own node before the name, in any case',
    { typed: { from: 'OVH1:old' } },
    { call: { args: { from: 'old' } }, intent: without('chosen') },
  ],
  [
    'takes a colon that follows no node for part of the name',
    { typed: { from: 'at:ovh3:00' }, versions: [old({ from: 'at:ovh3:00' })] },
    { call: { args: { from: 'at:ovh3:00' } } },
  ],
])('from: with the name of a snapshot %s', (_name, ...row) => expectFileOutcome(restore, ...row));
