import { expect, test } from 'vitest';
import { openTempFolder } from '../../support/temp-folder.ts';
import { agreeUntil, atTerminal, clusterOf, openSelftestWorld, started } from './selftest-world.ts';

/** Neither is linked to GitHub. */
const people = {
  alice: { slack: 'U000ALICE', roles: ['admin'] },
  oscar: { slack: 'U000OSCAR', roles: ['operator'] },
};

function forbidding(...actions: readonly string[]) {
  const { folder: directory, put } = openTempFolder();
  const rules = actions.map(
    (action) =>
      `@id("site.${action}")\n@says("Not at this site.")\nforbid (principal, action == Action::"${action}", resource);`,
  );
  put('site.cedar', rules.join('\n'));
  return { policy: { directory } };
}

test('what a policy forbids is skipped, and so is what it would not let be removed', async () => {
  const world = await openSelftestWorld({
    config: { ...forbidding('replication.add', 'backup.delete', 'ct.stop', 'snapshot.create'), people },
  });
  const before = await clusterOf(world);
  const terminal = await started(world);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict, terminal.screen()).toBe('passed');
  expect(terminal.screen()).toMatch(/Skipped: back up: a policy forbids .*backup delete: Not at this site/);
  expect(report).toMatch(/give SSH access +skipped .* no linked GitHub account/);
  const asked = (await world.store.requests({})).map(({ command }) => command);
  expect(asked.toReversed()).toEqual(['ct create', 'ct migrate', 'ct shutdown', 'ct destroy']);
  expect(await clusterOf(world)).toEqual(before);
});

test.each([
  ['nobody may destroy', () => ({ config: forbidding('ct.destroy') }), 'a policy forbids it'],
  [
    'two others must approve a destroy and there is one',
    () => ({ config: { policy: { preset: 'strict' }, people } }),
    'too few people could approve',
  ],
  ['the token only reads', () => ({ token: 'bascule@pve!watch' }), 'the token may not create guests'],
  ['the bot is read-only', () => ({ config: { readonly: true } }), 'read-only mode'],
  [
    'the template would have to be downloaded',
    () => ({ cluster: { house: { ct: { template: 'alpine' } } } }),
    'template is not on the node',
  ],
])('where %s, nothing is made and nobody is asked', async (_, options, why) => {
  const world = await openSelftestWorld({ ssh: false, watch: true, ...options() });
  const { report, verdict } = await atTerminal(world).ended;
  expect([verdict, world.writes(), world.alice.sees()]).toEqual(['skipped', [], []]);
  expect(report).toContain(why);
});
