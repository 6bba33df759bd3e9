import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { lintPolicies } from '../../../policies/index.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import { requestCardKey } from '../../../src/messages/keys.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Vera is neither operator nor admin. */
let world: World;
beforeAll(async () => {
  world = await openWorld({ ssh: true, automations: [], simulator: { speed: 0 } });
  Object.assign(world.config.people['vera']!, { github: 'vera-hub' });
});
afterAll(() => world?.close());

const accounts = async () => (await world.store.keptRecords('grants')).map(({ key }) => key);
const buttonsOf = async (id: string) =>
  (await world.store.message(requestCardKey(id)))?.card.actions?.map(({ label }) => label) ?? [];

async function grant(person: string, guests: string): Promise<string> {
  await world.alice.says(`ssh grant ${person} ${guests} for:7d`);
  await world.nina.clicks('Approve', (await world.becomes('waiting', 'ssh grant')).id);
  const { id } = await world.becomes('done', 'ssh grant');
  await world.settled();
  return id;
}

test('days later, an operator takes a grant back alone by its button, which is announced and audited', async () => {
  const [hers, his] = [await grant('vera', '103'), await grant('oscar', '103')];
  world.clock.passes(2 * 86_400_000);
  await world.alice.says('ssh revoke vera 103');
  const forgotten = await world.becomes('waiting', 'ssh revoke');
  await world.nina.clicks('Remove access', hers);
  await world.nina.reads('remove SSH access: vera', 'asked by nina', 'nina must confirm');
  await world.nina.confirms('103');
  const { id } = await world.becomes('done', 'ssh revoke');
  await world.settled();
  expect(await accounts()).toEqual(['off/103/oscar-hub']);
  expect(await world.oscar.reads('Confirmed by nina ALONE', id)).toContain('vera is neither operator nor admin');
  expect(await world.store.auditOf(id)).toContainEqual(
    expect.objectContaining({ kind: 'vote', who: 'nina', body: expect.objectContaining({ typed: true }) }),
  );
  expect([await buttonsOf(hers), await buttonsOf(his)]).toEqual([[], ['Remove access']]);
  world.clock.passes(60_000);
  await world.alice.reads(forgotten.id, `${id} has removed this access`);
});

test('the same works for a grant of several guests, and however many other requests of that operator wait', async () => {
  const id = await grant('vera', '103,104');
  Object.assign(world.config.limits, { waiting: 1 });
  await world.nina.says('reboot 103');
  await world.becomes('waiting', 'ct reboot');
  await world.nina.clicks('Remove access', id);
  await world.nina.reads('remove SSH access: vera', 'typing 2 guests');
  await world.nina.confirms('2 guests');
  await world.becomes('done', 'ssh revoke');
  await world.settled();
  expect([await accounts(), await buttonsOf(id)]).toEqual([['off/103/oscar-hub'], []]);
});

test('the rule in the steps for an upgrade brings the second person back, and is not called useless', async () => {
  const page = readFileSync(new URL('../../../docs/reference/earlier-releases.md', import.meta.url), 'utf8');
  const directory = site({ 'site.cedar': /`(@id\("site\.others-access"\).*?)`/.exec(page)![1]! });
  expect(lintPolicies({ preset: 'team', roles: {}, actions: commands, siteDir: directory })).toEqual([]);
  await world.restart(() => void Object.assign(world.config.policy, { directory }));
  await grant('vera', '103');
  await world.oscar.says('ssh revoke vera 103');
  const { id } = await world.becomes('waiting', 'ssh revoke');
  expect(await world.oscar.reads(id, APPROVAL_NEEDED)).not.toContain('typing');
  await world.nina.clicks('Approve', id);
  await world.becomes('done', 'ssh revoke');
  expect(world.oscar.sees().join()).not.toContain('Confirmed by oscar ALONE');
});
