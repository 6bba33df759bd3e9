import { expect, test } from 'vitest';
import { GRANT_RECORDS, IGNORED_KEY_CHANGE_RECORDS } from '../../../src/core/store/kept-records.ts';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { MINE, NEW, OTHER, openKeysWorld } from '../ssh/access-world.ts';

test('changed keys on GitHub post one alert, which no stranger can apply, and Keep old keys ends until the next change', async () => {
  const { world, keysOf, byHand, adopted } = await openKeysWorld();
  byHand(103, 'alice', [MINE]);
  await adopted(103);
  await world.runs('key-drift');
  expect(world.alice.sees().join('\n')).not.toContain('GitHub keys');
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  await world.runs('key-drift');
  const card = await world.alice.reads('GitHub keys CHANGED: alice, 1 key removed, 1 key added');
  expect(card).toContain(`+ ${fingerprint(NEW)} ed25519`);
  expect(card).toContain(`− ${fingerprint(MINE)} ed25519`);
  expect(card).toContain('Access to 103 (alice)');
  expect(card).toContain('Next: check outside chat that alice made this change');
  expect(card).toContain(
    'GitHub also deletes keys that were not used for a year, so the person may not have removed them.',
  );
  expect(world.alice.sees().filter((text) => text.includes('GitHub keys CHANGED'))).toHaveLength(1);
  const before = keysOf(103);
  await world.mallory.clicks('Apply', 'GitHub keys CHANGED');
  await world.settled();
  expect((await world.request()).command).toBe('ssh adopt');
  await world.alice.clicks('Keep old keys', 'GitHub keys CHANGED');
  await world.alice.runsIt('keep the old keys');
  await world.becomes('done', 'ssh keep');
  await world.alice.reads('Resolved: GitHub keys of alice', 'alice decided that');
  expect(keysOf(103)).toBe(before);
  expect(await world.store.keptRecord(IGNORED_KEY_CHANGE_RECORDS, 'alice')).toBeDefined();
  await world.runs('key-drift');
  world.github.change('alice-hub', NEW, OTHER);
  await world.runs('key-drift');
  await world.alice.reads('GitHub keys CHANGED', `+ ${fingerprint(OTHER)}`);
  world.github.change('alice-hub', MINE);
  await world.runs('key-drift');
  await world.alice.reads('Resolved: GitHub keys', 'GitHub shows the granted keys again');
});

test('who has access on another cluster too is revoked on this one, and the button says so', async () => {
  const { world, byHand, adopted } = await openKeysWorld();
  byHand(103, 'alice', [MINE]);
  await adopted(103);
  const [entry] = await world.store.keptRecords(GRANT_RECORDS);
  const there = { ...(entry!.value as object), cluster: 'zwei' } as never;
  await world.store.writeRecord({ ...entry!, key: 'zwei/103/alice', value: there }, []);
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  await world.oscar.clicks('Remove all access on off', 'GitHub keys CHANGED');
  await world.oscar.reads('remove SSH access: alice');
});

test('a key taken away ends by itself where the house rule says so: once, as the automation, and nothing is added', async () => {
  const { world, keysOf, grants, granted } = await openKeysWorld({}, 'apply');
  world.github.change('alice-hub', MINE, OTHER);
  await granted(103);
  world.github.change('alice-hub', OTHER, NEW);
  await world.runs('key-drift');
  const done = await world.becomes('done', 'ssh sync');
  expect(done).toMatchObject({ requester: 'automation:key-drift', options: { person: 'alice', only: 'removals' } });
  const [grant] = await grants();
  expect(keysOf(103, 'alice-hub').replace(/^\S+ /, '')).toBe(`${OTHER} bascule:${grant!.id}\n`);
  await world.runs('key-drift');
  await world.runs('key-drift');
  expect((await world.store.requests({ limit: 50 })).filter(({ command }) => command === 'ssh sync')).toHaveLength(1);
  const card = await world.alice.reads('GitHub keys CHANGED', `+ ${fingerprint(NEW)}`, `request ${done.id}`);
  expect(card).not.toContain('−');
  // Its first words came before the key lost its access.
  const [first] = world.slack.messages(OPS).find(({ text }) => text.includes('GitHub keys CHANGED'))!.edits;
  expect(first!.text).toContain('alice, 1 key removed');
  expect(first!.text).toContain('GitHub also deletes keys that were not used for a year');
  expect(first!.text).toContain('The removed keys lose their access now');
  const audit = await world.store.auditOf(done.id);
  expect(audit.find(({ kind }) => kind === 'request')?.who).toBe('automation:key-drift');
});

test('a deleted key stays in an imported grant until somebody decides, also where it leaves another grant', async () => {
  const { world, keysOf, granted, byHand, adopted } = await openKeysWorld({}, 'apply');
  byHand(103, 'alice', [MINE]);
  await adopted(103);
  await granted(120);
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  await world.becomes('done', 'ssh sync');
  await world.runs('key-drift');
  expect([keysOf(103).includes(MINE), keysOf(120, 'alice-hub')]).toEqual([true, '']);
  await world.alice.reads('GitHub keys CHANGED', 'still opens 103', '[Apply]');
});

test('a read-only bot says that a deleted key still works, and removes it once it may', async () => {
  const { world, keysOf, granted } = await openKeysWorld({}, 'apply');
  await granted(120);
  await world.alice.says('readonly on reason:audit');
  await world.alice.reads('audit');
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  await world.alice.reads('GitHub keys CHANGED', 'still opens 120');
  await world.alice.says('readonly off reason:done');
  await expect.poll(() => world.alice.sees().at(-1)).not.toContain('GitHub keys');
  await world.settled();
  await world.runs('key-drift');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(120, 'alice-hub')).toBe('');
});

test('nothing is concluded while GitHub is down, and a login that is somebody else’s now is an alarm', async () => {
  const { world, keysOf, byHand, adopted } = await openKeysWorld({}, 'apply');
  byHand(103, 'alice', [MINE]);
  await adopted(103);
  const before = keysOf(103);
  world.github.change('alice-hub');
  world.github.down.add('api').add('web');
  await world.runs('key-drift');
  expect(world.alice.sees().join('\n')).not.toContain('GitHub keys');
  world.github.down.clear();
  world.github.remove('alice-hub');
  world.github.person('alice-hub', NEW);
  await world.runs('key-drift');
  const card = await world.alice.reads('GitHub account may be somebody else’s now: alice');
  expect(card).toContain('The login now belongs to somebody else');
  expect(keysOf(103)).toBe(before);
  expect((await world.store.requests({ limit: 50 })).map(({ command }) => command)).toEqual(['ssh adopt']);
});

test('its budget holds a schedule back, and the card says so', async () => {
  const { world, keysOf, granted } = await openKeysWorld(
    { config: { automations: { 'key-drift': { budget: 1 } } } },
    'apply',
  );
  await granted(103);
  await world.oscar.says('ssh grant person:@oscar vmid:104');
  await world.nina.clicks('Approve', 'CT 104');
  await world.becomes('done', 'ssh grant');
  world.github.change('alice-hub');
  world.github.change('oscar-hub', NEW);
  await world.runs('key-drift');
  await world.alice.reads(
    'GitHub keys CHANGED: oscar',
    'Old keys were not removed automatically: its budget for today is used up',
  );
  const made = (await world.store.requests({ limit: 50 })).filter(({ command }) => command === 'ssh sync');
  expect(made.map(({ options }) => options['person'])).toEqual(['alice']);
  expect(keysOf(104, 'oscar-hub')).toContain('bascule:');
});

test('no card is green while a grant has no key, its holder is told once, and there are no old keys to keep', async () => {
  const { world, granted } = await openKeysWorld({}, 'apply');
  await granted(103);
  world.github.change('alice-hub');
  for (const _ of [1, 2, 3]) await world.runs('key-drift');
  await world.oscar.reads('NO SSH key: alice', 'cannot log in to 103');
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  expect(await world.oscar.reads('1 key added', 'cannot log in', 'Apply')).not.toContain('Keep old keys');
  const told = world.alice.sees().filter((text) => text.includes('Your SSH access has NO key'));
  expect(told).toEqual([expect.stringContaining(PEOPLE.alice.slack)]);
  expect(world.oscar.sees().join()).not.toContain('Resolved');
  await world.oscar.says('ssh keep alice');
  await world.oscar.reads('there is none to keep');
});

test('empty lists for most people remove no key, but one person’s does, and names where else it was seen', async () => {
  const { world, granted, grants, byHand } = await openKeysWorld({}, 'apply');
  await granted(103);
  await world.oscar.says('ssh grant person:@oscar vmid:103');
  await world.nina.clicks('Approve', ' for oscar');
  await world.becomes('done', 'ssh grant');
  byHand(110, 'deploy', [`${MINE} laptop`], 1100);
  await world.runs('access-reconcile');
  const keyCounts = async () => (await grants()).map(({ fingerprints }) => fingerprints.length).sort();
  async function shows(lists: Record<string, string[]>): Promise<void> {
    for (const [login, keys] of Object.entries(lists)) world.github.change(login, ...keys);
    world.clock.passes(3_600_000);
    for (const _ of [1, 2]) await world.runs('key-drift');
  }
  await shows({ 'alice-hub': [], 'oscar-hub': [] });
  await world.oscar.reads('no keys for most people at once', 'Keep old keys');
  expect(await keyCounts()).toEqual([1, 1]);
  await shows({ 'alice-hub': [MINE], 'oscar-hub': [ed25519('oscar')] });
  await shows({ 'alice-hub': [] });
  expect(await keyCounts()).toEqual([0, 1]);
  await world.oscar.reads('NO SSH key: alice', 'deploy in 110');
});
