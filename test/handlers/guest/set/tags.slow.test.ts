import { expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { sitePolicy } from '../../site-policy.ts';

test('removing a tag takes the approval that a site policy asks for destroying the guest', async () => {
  const rule = `// Only with an admin.
    @id("site.web") forbid (principal, action == Action::"ct.destroy", resource is Guest)
    when { resource.tags.contains("web") } unless { context.approvals.admin >= 1 };`;
  const world = await openTestWorld({ config: sitePolicy(rule) });
  await world.oscar.says('set 117 tags:-web');
  expect(await world.alice.reads('tags of CT 117')).toContain(`. alice ${CAN_APPROVE_UNTIL}`);
  await world.oscar.clicks('Confirm', 'tags of CT 117');
  await world.settled();
  expect(world.writes()).toEqual([]);
  await world.alice.clicks('Approve', 'tags of CT 117');
  await world.becomes('done', 'set');
  expect(world.guest(117)?.config.tags).toBeUndefined();
});

test('a tag that Proxmox has registered is refused before anybody is asked', async () => {
  const world = await openTestWorld();
  world.simulator.world.state.options['registered-tags'] = ['web'];
  await world.oscar.says('set 117 tags:-web');
  await world.oscar.reads('only its administrators add or remove the tag web');
  expect(world.writes()).toEqual([]);
});
