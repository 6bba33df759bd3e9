import { expect, test } from 'vitest';
import { meansVersionOnOwnNode } from '../../../../handlers/file/versions/pick.ts';
import { contextOf, VZDUMP_NAME } from '../scenario.ts';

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
