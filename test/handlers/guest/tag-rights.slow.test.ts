import { expect, test } from 'vitest';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

const CREATE = 'ct create notes replicate:no start:no';
const withHouse = (ct: object, more = {}): WorldOptions => ({
  cluster: { house: { ct: { template: 'debian-12-standard', ...ct }, ...more } },
});

async function openWithListedTags(options: WorldOptions = withHouse({})) {
  const world = await openTestWorld(options);
  world.simulator.world.state.options['user-tag-access'] = { 'user-allow': 'list', 'user-allow-list': ['web'] };
  return world;
}

test('where tags are restricted, the default tag is left out, and any other is refused before the approval', async () => {
  const world = await openWithListedTags();
  await world.alice.says(`${CREATE} tags:db`);
  await world.alice.reads('the tag db', 'User Tag Access');
  await world.alice.says('rules except 120 swap reason:test');
  await world.alice.reads('the tag except-swap', 'User Tag Access');

  await world.alice.says(`${CREATE} tags:web`);
  await world.oscar.clicks('Approve', 'Without the tag bascule');
  await world.becomes('done');
  expect(world.guest((await world.request('ct create')).plan.target.vmid!)?.config['tags']).toBe('web');
});

test.each([
  ['house.ct.tags', withHouse({ tags: ['bascule'] })],
  ['house.snapshots', withHouse({}, { snapshots: [{ tags: ['bascule'], keep: { daily: '5d' } }] })],
])('the default tag is not left out where %s names it', async (setting, options) => {
  const world = await openWithListedTags(options);
  await world.alice.says(CREATE);
  await world.alice.reads(`The setting ${setting} names the tag bascule`, 'house.ct.tags');
});

test('nor where a policy reads it', async () => {
  const { folder: directory, put } = openTempFolder();
  const policy =
    'forbid (principal, action == Action::"ct.stop", resource is Guest) when { resource.tags.contains("bascule") };';
  put('site.cedar', `@id("site.ours")\n${policy}`);
  const world = await openWithListedTags({ ...withHouse({}), config: { policy: { directory } } });
  await world.alice.says(CREATE);
  await world.alice.reads('The site policy site.ours reads the tag bascule', 'house.ct.tags');
});

test('a token for one pool creates a container without tags, and is never told to widen', async () => {
  const world = await openTestWorld(withHouse({ pool: 'web' }));
  for (const entry of world.simulator.world.state.acl)
    if (entry.path === '/vms' && entry.role === 'BasculeOperate') entry.path = '/pool/web';
  await world.alice.says(`${CREATE} tags:db`);
  expect(await world.alice.reads('may change only its pool')).not.toContain('pveum');
  await world.alice.says(CREATE);
  await world.oscar.clicks('Approve', 'Without the tag bascule');
  await world.becomes('done');
});
