import { expect, test } from 'vitest';
import { intactGrants } from '../../../../handlers/ssh/grants/perhaps-revoked.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { scheduleOf } from '../scenario.ts';

test('intact grants are noted only after a gap in the store', async () => {
  expect(await intactGrants(scheduleOf({}), [granted()])).toBeUndefined();
  expect(await intactGrants(scheduleOf({ gapUntil: NOW }), [granted()])).toEqual({
    after: NOW,
    keys: ['103/alice-hub'],
  });
});
