import { test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import { CHANGES, forbid, IN_DATA, openWithRules } from '../../access/site-rules.ts';

test('a guest whose pool the token cannot see is held to the rules of that pool', async () => {
  const cluster = demoWorld();
  const roles = cluster.roles?.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'Pool.Audit') }));
  const { oscar } = await openWithRules(forbid(CHANGES, IN_DATA), { simulator: { world: { ...cluster, roles } } });
  await oscar.says('ct stop 110');
  await oscar.seesRefusalOf('ct stop', 'Not that one.', 'ask an admin (alice) about that rule');
});
