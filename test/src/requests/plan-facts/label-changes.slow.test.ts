import { afterAll, beforeAll, expect, test } from 'vitest';
import { APPROVAL_NEEDED, CAN_APPROVE_UNTIL } from '../../../../src/core/text/common-words.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';
import { site } from '../../../support/fakes/policy-questions.ts';

const RULE = `// Schedules leave these guests alone.
  @id("site.frozen") forbid (principal is Automation, action in Action::"changes", resource is Guest)
  when { resource.tags.containsAny(["frozen", "except-swap"]) || resource.name like "prod-*" };`;

let world: World;
beforeAll(async () => {
  world = await openWorld({ config: { policy: { directory: site({ 'site.cedar': RULE }) } } });
  for (const [command, more] of [
    ['snapshot create', 'before'],
    ['backup run', 'storage:backups'],
  ] as const) {
    await world.oscar.says(`${command} 115 ${more}`);
    await world.oscar.runsIt();
    await world.becomes('done', command);
  }
  const { simulator } = world;
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) simulator.grant(ugid, '/vms', 'BasculeRollback');
  world.guest(115)!.config.tags = 'data;frozen;web';
});
afterAll(() => world.close());

test.each([
  ['rules except 120 swap reason:test', 'The guest gets the tag except-swap'],
  ['vm rename 200 prod-docker', 'The guest gets the name prod-docker'],
  ['ct restore 115 hostname:open', 'The new guest loses the tag frozen and gets the name open'],
  ['ct restore 115 overwrite:yes', 'The guest loses the tag frozen'],
  ['snapshot rollback 115 before', 'The guest loses the tag frozen'],
])('%s names the policy, and the admin who asks waits for another', async (line, change) => {
  await world.alice.says(line);
  const { id } = await world.becomes('waiting', line.split(' ', 2).join(' '));
  const card = await world.alice.reads(id, APPROVAL_NEEDED);
  expect(card).toContain(`${change}. That affects the site policy site.frozen.`);
  expect(card).toContain('There is no other admin to approve this.');
  expect(card).not.toContain(CAN_APPROVE_UNTIL);
  expect(card.includes('let an operator request it')).toBe(!/overwrite|rollback/.test(line));
  await world.alice.cancels(id);
  await world.settled();
});

test('a name that a policy reads changes only with the approval of an admin', async () => {
  await world.oscar.says('ct rename 110 prod-db');
  expect(await world.oscar.reads('prod-db', `alice ${CAN_APPROVE_UNTIL}`)).not.toContain('no other admin');
  await world.oscar.clicks('Confirm', 'prod-db');
  await world.settled();
  expect(world.guest(110)?.config.hostname).toBe('metabase');
  await world.alice.clicks('Approve', 'prod-db');
  await world.becomes('done', 'ct rename');
  expect(world.guest(110)?.config.hostname).toBe('prod-db');
});

test.each(['ct rename 120 stage', 'backup test 115'])('%s stays one click', async (line) => {
  await world.oscar.says(line);
  const { id } = await world.becomes('waiting', line.split(' ', 2).join(' '));
  expect(await world.oscar.reads(id, 'Confirmation needed')).not.toContain('site.frozen');
});

test('a clone whose name a policy reads differently needs an admin', async () => {
  await world.oscar.says('clone 120 prod-trial');
  const card = await world.oscar.reads('gets the name prod-trial', `alice ${CAN_APPROVE_UNTIL}`);
  expect(card).toContain('site.frozen');
});
