import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { setIdentity } from '../../../../adapters/simulator/cluster/identity.ts';
import { GRANT_RECORDS, IGNORED_KEY_CHANGE_RECORDS } from '../../../../src/core/store/kept-records.ts';
import { accessIn, HOUR, openSshAccessWorld, REFUSED } from '../../../integration/ssh-access/ssh-access.ts';
import { OPS, type World, type WorldOptions } from '../../../support/fakes/bot-world.ts';
import { ed25519, fingerprint } from '../../../support/platforms/github-keys.ts';

/** Keys that change on GitHub, against accounts that somebody made by hand in CT 103 and 110. */
let world: World;
afterEach(() => world?.close());

const [MINE, NEW, OTHER] = [ed25519('alice'), ed25519('alice-new'), ed25519('olga')];
const { inside, keysOf, grants, jump, granted } = accessIn(() => world);

async function open(options: WorldOptions = {}, removedKeys: 'ask' | 'apply' = 'ask'): Promise<World> {
  world = await openSshAccessWorld(options, removedKeys);
  return world;
}

/** An account as mkuser made it. */
function byHand(vmid: number, user: string, lines: readonly string[], uid = 1000): void {
  const add = (file: string, row: string) =>
    writeFileSync(inside(vmid, file), `${readFileSync(inside(vmid, file), 'utf8')}${row}\n`);
  add('etc/passwd', `${user}:x:${uid}:${uid}:${user}:/home/${user}:/bin/bash`);
  add('etc/shadow', `${user}:*:20000:0:99999:7:::`);
  add('etc/group', `${user}:x:${uid}:`);
  mkdirSync(inside(vmid, `home/${user}/.ssh`), { recursive: true, mode: 0o700 });
  writeFileSync(inside(vmid, `home/${user}/.ssh/authorized_keys`), lines.map((line) => `${line}\n`).join(''));
}

async function adopted(vmid: number): Promise<void> {
  await world.oscar.says(`ssh adopt vmid:${vmid}`);
  await world.nina.clicks('Approve', `import accounts: alice of CT ${vmid}`);
  await world.becomes('done', 'ssh adopt');
  await world.settled();
}

test('accounts made by hand are taken over by their keys, and every other line stays byte for byte', async () => {
  await open();
  byHand(103, 'alice', [`${MINE} alice@laptop`, `from="10.0.0.0/8" ${MINE} office`, `${OTHER} olga@home`]);
  byHand(103, 'olga', [OTHER], 1001);
  const olga = keysOf(103, 'olga');
  await world.oscar.says('ssh adopt vmid:103');
  await world.oscar.reads(
    'import accounts: alice of CT 103',
    fingerprint(MINE),
    'olga@home',
    'nobody who is linked here has it on GitHub',
    'has options',
  );
  await world.nina.clicks('Approve');
  const { id } = await world.becomes('done', 'ssh adopt');
  expect(keysOf(103)).toBe(
    `${MINE} bascule:${id} alice@laptop\nfrom="10.0.0.0/8" ${MINE} office\n${OTHER} olga@home\n`,
  );
  expect(keysOf(103, 'olga')).toBe(olga);
  expect(await grants()).toMatchObject([
    { id, adopted: true, person: 'alice', user: 'alice', fingerprints: [fingerprint(MINE)] },
  ]);
});

test('a changed key opens one card; a stranger’s click does nothing, Keep silences it until GitHub changes again', async () => {
  await open();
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
  await open();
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

test('Apply writes GitHub’s keys after approval, in every container, and foreign lines stay', async () => {
  await open();
  byHand(103, 'alice', [MINE, `${OTHER} olga@home`]);
  await adopted(103);
  byHand(104, 'alice', [MINE]);
  await adopted(104);
  world.github.change('alice-hub', NEW);
  await world.runs('key-drift');
  await world.oscar.clicks('Apply', 'GitHub keys CHANGED');
  await world.oscar.reads('apply GitHub keys:', fingerprint(NEW), 'have no end in 103, 104');
  await world.nina.clicks('Approve', 'apply GitHub keys:');
  await world.becomes('done', 'ssh sync');
  const [one, two] = (await grants()).map(({ id }) => id);
  expect(keysOf(103)).toBe(`${OTHER} olga@home\n${NEW} bascule:${one}\n`);
  expect(keysOf(104)).toBe(`${NEW} bascule:${two}\n`);
  expect((await grants()).map(({ fingerprints }) => fingerprints)).toEqual([[fingerprint(NEW)], [fingerprint(NEW)]]);
  await world.alice.reads('Resolved: GitHub keys', 'The new keys were applied');
});

test('a guest that has another uid and the same MAC address loses old keys, and gets no new ones', async () => {
  await open({ pve: '9.3' });
  await granted(103);
  setIdentity(world.simulator.world, world.guest(103)!);
  world.github.change('alice-hub', NEW);
  await world.oscar.says('ssh sync person:@alice');
  await world.oscar.reads('has another identity now');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(103, 'alice-hub')).not.toContain('ssh-ed25519');
});

test('a key taken away ends by itself where the house rule says so: once, as the automation, and nothing is added', async () => {
  await open({}, 'apply');
  byHand(103, 'alice', [MINE, `${OTHER} olga@home`]);
  world.github.change('alice-hub', MINE, OTHER);
  await adopted(103);
  world.github.change('alice-hub', OTHER, NEW);
  await world.runs('key-drift');
  const done = await world.becomes('done', 'ssh sync');
  expect(done).toMatchObject({ requester: 'automation:key-drift', options: { person: 'alice', only: 'removals' } });
  const [grant] = await grants();
  expect(keysOf(103)).toBe(`${OTHER} bascule:${grant!.id}\n`);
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

test('nothing is concluded while GitHub is down, and a login that is somebody else’s now is an alarm', async () => {
  await open({}, 'apply');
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

test('every night: a line somebody slipped in under our mark is told once, foreign ones too, and none is touched', async () => {
  await open();
  byHand(103, 'alice', [MINE, `${OTHER} olga@home`]);
  await adopted(103);
  await world.runs('access-reconcile');
  await world.alice.reads('SSH access check: 1 new finding on cluster off', '(olga@home) was added by hand');
  const [grant] = await grants();
  const slipped = `${keysOf(103)}${NEW} bascule:${grant!.id}\n`;
  writeFileSync(inside(103, 'home/alice/.ssh/authorized_keys'), slipped);
  await world.runs('access-reconcile');
  await world.alice.reads(
    'SSH access NOT as granted',
    `${fingerprint(NEW)} ed25519 was not granted`,
    '1 older finding is still there',
  );
  const told = world.alice.sees().filter((text) => text.includes('on cluster off')).length;
  await world.runs('access-reconcile');
  expect(world.alice.sees().filter((text) => text.includes('on cluster off'))).toHaveLength(told);
  expect(keysOf(103)).toBe(slipped);
});

test('who is let through the jump node without a grant is told once, and left alone', async () => {
  await open();
  await granted(103);
  await world.runs('access-reconcile');
  expect(world.alice.sees().join('\n')).not.toContain('new finding');
  const opens = 'restrict,port-forwarding,permitopen="10.1.0.110:22",expiry-time="20991231000000Z"';
  const lines = `${OTHER} olga@home\n${jump()}${opens} ${NEW} bascule:gone:110:olga\n`;
  world.simulator.nodeProgram('ovh1').jumpKeys.set('bascule-jump', lines);
  for (const _ of [1, 2]) await world.runs('access-reconcile');
  await world.alice.reads(
    'SSH access NOT as granted: 2 new findings on cluster off',
    `bascule-jump of ovh1: ${fingerprint(NEW)} ed25519 (bascule:gone:110:olga) opens 10.1.0.110:22`,
    `${fingerprint(OTHER)} ed25519 (olga@home) opens every address`,
  );
  expect(world.alice.sees().filter((text) => text.includes('on cluster off'))).toHaveLength(1);
  expect(jump()).toBe(lines);
  await world.oscar.says('ssh who 110');
  await world.oscar.reads('keys on the jump host that the bot did not add', 'olga@home', 'bascule:gone:110:olga');
});

test('a lease keeps its end when its keys change, inside and on the jump node; when it is over the night clears it', async () => {
  await open();
  await granted(103, 'for:8h');
  const lease = /expiry-time="\d+Z"/.exec(keysOf(103, 'alice-hub'))![0];
  world.clock.passes(HOUR);
  world.github.change('alice-hub', MINE, NEW);
  await world.runs('key-drift');
  await world.alice.reads('GitHub keys CHANGED', `+ ${fingerprint(NEW)}`, 'Access to 103, jump ovh1');
  await world.oscar.clicks('Apply', 'GitHub keys CHANGED');
  await world.nina.clicks('Approve', 'apply GitHub keys:');
  await world.becomes('done', 'ssh sync');
  const [grant] = await grants();
  expect(keysOf(103, 'alice-hub')).toBe(
    `${lease} ${MINE} bascule:${grant!.id}\n${lease} ${NEW} bascule:${grant!.id}\n`,
  );
  expect(
    jump()
      .split('\n')
      .filter((line) => line.includes(NEW) && line.includes(lease)),
  ).toHaveLength(1);
  await world.runs('access-reconcile');
  expect(world.alice.sees().join('\n')).not.toContain('new finding');
  world.clock.passes(8 * HOUR);
  await world.runs('access-reconcile');
  const revoked = await world.becomes('done', 'ssh revoke');
  expect(revoked.requester).toBe('automation:access-reconcile');
  expect([keysOf(103, 'alice-hub'), jump(), await grants()]).toEqual(['', '', []]);
  expect(world.alice.sees().join('\n')).not.toContain('new finding');
});

test('its budget holds a schedule back, and the card says so', async () => {
  await open({ config: { automations: { 'key-drift': { budget: 1 } } } }, 'apply');
  await granted(103);
  await world.oscar.says('ssh grant person:@oscar vmid:104');
  await world.nina.clicks('Approve', 'CT 104');
  await world.becomes('done', 'ssh grant');
  world.github.change('alice-hub');
  world.github.change('oscar-hub');
  await world.runs('key-drift');
  await world.alice.reads(
    'GitHub keys CHANGED: oscar',
    'Old keys were not removed automatically: its budget for today is used up',
  );
  const made = (await world.store.requests({ limit: 50 })).filter(({ command }) => command === 'ssh sync');
  expect(made.map(({ options }) => options['person'])).toEqual(['alice']);
  expect(keysOf(104, 'oscar-hub')).toContain('bascule:');
});

test('a container that fails holds up no other, and the book tells only what happened', async () => {
  await open({}, 'apply');
  await granted(103);
  await granted(104);
  const node = world.guest(103)!.node;
  world.simulator.onSsh({ node, verb: 'ct.keys.set', mode: 'run' }, REFUSED);
  const before = keysOf(103, 'alice-hub');
  world.github.change('alice-hub');
  await world.runs('key-drift');
  const failed = await world.becomes('failed', 'ssh sync');
  expect(failed.note).toContain('the disk is full');
  expect(failed.note).toContain('not tried, since an earlier step did not work');
  expect([keysOf(103, 'alice-hub'), keysOf(104, 'alice-hub'), jump()]).toEqual([before, '', '']);
  expect((await grants()).map(({ fingerprints }) => fingerprints.length)).toEqual([1, 0]);
  world.simulator.onSsh({ node, verb: 'ct.keys.set', mode: 'run' }, REFUSED);
  await world.runs('key-drift');
  await world.runs('key-drift');
  const again = await world.becomes('failed', 'ssh sync');
  await world.alice.reads(
    'GitHub keys CHANGED',
    'Access to 103, jump ovh1',
    `not removed everywhere: request ${again.id}`,
  );
  world.clock.passes(7 * HOUR);
  await world.runs('key-drift');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(103, 'alice-hub')).toBe('');
});

test('taking over that fails half way leaves every line as it was', async () => {
  await open();
  byHand(103, 'alice', [`${MINE} alice@laptop`]);
  byHand(103, 'oscar', [ed25519('oscar')], 1001);
  const before = [keysOf(103), keysOf(103, 'oscar')];
  await world.oscar.says('ssh adopt vmid:103');
  await world.oscar.reads('import accounts: alice, oscar of CT 103');
  // Alice's keys are marked, though nobody hears of it; Oscar's are not.
  world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, { kind: 'lose-answer' });
  world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, REFUSED);
  await world.nina.clicks('Approve');
  await world.becomes('failed', 'ssh adopt');
  await world.alice.reads(' failed: the disk is full', 'Removing the mark from the keys of alice');
  expect(await grants()).toEqual([]);
  expect([keysOf(103), keysOf(103, 'oscar')]).toEqual(before);
  await world.oscar.says('ssh adopt vmid:103 person:@alice');
  await world.nina.clicks('Approve', 'import accounts: alice of');
  await world.becomes('done', 'ssh adopt');
  world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, REFUSED);
  await world.oscar.says('ssh extend person:@alice vmid:103 for:8h');
  await world.nina.clicks('Approve', 'extend SSH access: alice to CT 103');
  await world.becomes('failed', 'ssh extend');
  expect(keysOf(103)).toContain('alice@laptop');
  await world.oscar.says('ssh extend person:@alice vmid:103 for:8h');
  await world.nina.clicks('Approve', 'extend SSH access: alice to CT 103');
  await world.becomes('done', 'ssh extend');
  expect(keysOf(103)).toMatch(/^expiry-time="\d{14}Z" ssh-ed25519 \S+ bascule:\w+\n$/);
  expect(await grants()).toMatchObject([{ adopted: true, until: expect.any(String) }]);
});
