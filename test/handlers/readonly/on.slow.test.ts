import { expect, test } from 'vitest';
import { WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('without a reason, or with an end that is over or said twice, it is refused', async () => {
  const { alice, clock } = await openTestWorld();
  await alice.says('readonly on reason:" "');
  await alice.reads(`readonly on ${WAS_NOT_RUN}`, 'reason is empty');
  await alice.says('readonly on reason:x until:"2020-01-01 10:00"');
  await alice.reads('Read-only mode was not turned on', 'is in the past');
  await alice.says('readonly on reason:x for:1h until:18:00');
  await alice.reads('Read-only mode was not turned on', 'both say when it ends');
  await alice.says('readonly on maintenance until 2027-02-30 18:00');
  await alice.reads('Read-only mode was not turned on', 'there is no such day');
  await alice.says('readonly show');
  await alice.reads('Read-only mode is off');
  await alice.says('readonly on maintenance for 2 hours');
  await alice.reads('Read-only mode ON', 'maintenance', 'until');
  clock.passes(121 * 60_000);
  await alice.says('readonly show');
  await alice.reads('Read-only mode is off');
});

test('a time limit without a reason stays in the suggested line, and also works for every cluster', async () => {
  const { alice, clock } = await openTestWorld();
  await alice.says('readonly on reason:"for 2h"');
  expect(await alice.reads('No reason was given')).toContain('readonly on reason:"… for 2h"');
  await alice.says('readonly on reason:"repairs for 2h"');
  await alice.reads('Read-only mode ON', 'repairs', 'until');
  await alice.says('readonly on reason:move for:3h cluster:all');
  await alice.reads('Read-only mode ON: every cluster', 'readonly off cluster:all');
  clock.passes(181 * 60_000);
  await alice.says('readonly show');
  await alice.reads('Read-only mode is off');
});
