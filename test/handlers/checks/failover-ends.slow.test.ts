import { test } from 'vitest';
import { expectForbidden, openForbidding } from './quiet-world.ts';

test('a rule about ha.remove holds for all that ends a failover, and lets one person save lost changes', async () => {
  const world = await openForbidding('action == Action::"ha.remove"');
  await expectForbidden(
    world,
    'disk add 103 disk:5 path:/srv/cache replicate:no',
    'replication remove 103-0',
    'ha set 103 state:ignored',
  );
  await world.oscar.says('replication disable 103-0');
  await world.oscar.runsIt('103-0');
  await world.becomes('done', 'replication disable');
});

test.each(['context.effects.contains("ends-failover")', 'action == Action::"ha.remove"'])(
  'binding a guest to one node ends its failover, for the rule %s',
  async (condition) => {
    const world = await openForbidding(condition);
    await expectForbidden(world, 'ha set 103 nodes:ovh2 strict:yes');
    await world.oscar.says('ha set 103 failback:no');
    await world.oscar.seesRequest('change HA of CT 103');
  },
);
