import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a job’s comment is stored as typed beside the marker, is listed, and survives a renewal', async () => {
  const world = await openTestWorld();
  const job = () =>
    [...world.simulator.world.state.jobs.values()].find(({ guest, target }) => guest === 104 && target === 'ovh4');
  await world.oscar.says('replication add 104 ovh4 comment:"see {run} {brace}"');
  await world.oscar.runsIt('see {run} {brace}');
  await world.becomes('done');
  expect(job()?.comment).toMatch(/^see \{run\} \{brace\} bascule:\w+ by oscar/);

  await world.oscar.says('replication add 104 ovh4 comment:"copie à {run}"');
  await world.oscar.runsIt('Comment: copie à {run}');
  await world.oscar.reads('Replication changed', 'copie à {run}');
  expect(job()?.comment).toMatch(/^copie à \{run\} bascule:\w+ by oscar/);
  await world.oscar.says('replication list');
  await world.oscar.reads(`Comment of ${job()?.id}: copie à {run}`);

  await world.alice.says(`replication renew ${job()?.id}`);
  await world.alice.seesRequest('renew');
  const { plan } = await world.request('replication renew');
  expect(plan.steps.at(-1)?.call).toMatchObject({ params: { comment: 'copie à {brace}run} bascule:{run}' } });
});
