import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { QUEUED_GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import { accessIn, HOUR, REFUSED } from '../../integration/ssh-access/ssh-access.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { sitePolicy } from '../site-policy.ts';
import { MINE, NEW, openKeysWorld } from '../ssh/access-world.ts';

/** Access that changes while its container is stopped or its jump host is down: what happens at once, and what waits. */
let world: World;

const { inside, keysOf, grants, jump, granted } = accessIn(() => world);

async function open(options: WorldOptions = {}, removedKeys: 'ask' | 'apply' = 'ask'): Promise<void> {
  ({ world } = await openKeysWorld(options, removedKeys));
}

const runs = (vmid: number, running: boolean) => {
  world.guest(vmid)!.running = running;
};

/** Alice's access to CT 103 ends, and its jump node is down; what is left waits. */
async function revokedWithoutJump(): Promise<void> {
  await world.simulator.unplug('ovh1');
  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  await world.settled();
  expect(jump()).not.toBe('');
  await world.simulator.plug('ovh1');
}

test('of a stopped container the way in closes at once, and its keys go when it runs again', async () => {
  await open({}, 'apply');
  await granted(103, 'for:8h');
  const before = keysOf(103, 'alice-hub');
  runs(103, false);
  world.github.change('alice-hub');
  await world.runs('key-drift');
  await world.becomes('done', 'ssh sync');
  expect([jump(), keysOf(103, 'alice-hub')]).toEqual(['', before]);
  await world.alice.reads('GitHub keys CHANGED', `− ${fingerprint(MINE)}`);
  runs(103, true);
  await world.runs('queued-grants');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(103, 'alice-hub')).toBe('');
  expect(await grants()).toMatchObject([{ fingerprints: [] }]);
  await world.alice.reads('NO SSH key: alice');
});

test('a key that people take away from a stopped container is out of it once it runs, and nobody is alarmed', async () => {
  await open();
  world.github.change('alice-hub', MINE, NEW);
  await granted(103);
  runs(103, false);
  world.github.change('alice-hub', MINE);
  await world.runs('key-drift');
  await world.oscar.clicks('Apply', 'GitHub keys CHANGED');
  await world.oscar.reads('apply GitHub keys:', 'CT 103', 'once it runs');
  await world.nina.clicks('Approve', 'apply GitHub keys:');
  await world.becomes('done', 'ssh sync');
  await world.settled();
  expect([jump().includes(NEW), keysOf(103, 'alice-hub').includes(NEW)]).toEqual([false, true]);
  await world.alice.reads('Resolved: GitHub keys', 'in CT 103 once it runs');
  await world.oscar.says('ssh who 103');
  await world.oscar.reads('old keys stay in it until it runs');
  runs(103, true);
  await world.runs('queued-grants');
  expect(await world.becomes('done', 'ssh sync')).toMatchObject({ requester: 'automation:queued-grants' });
  expect(keysOf(103, 'alice-hub')).toMatch(MINE);
  expect(keysOf(103, 'alice-hub')).not.toContain(NEW);
  expect(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).toEqual([]);
  await world.runs('access-reconcile');
  expect(world.alice.sees().join('\n')).not.toContain('new finding');
});

test('a key that is taken away while a renewal waits for the container is out of it once it runs', async () => {
  await open({}, 'apply');
  await granted(103, 'for:7d');
  runs(103, false);
  await granted(103, 'for:2h stopped:wait');
  world.github.change('alice-hub');
  await world.runs('key-drift');
  await world.becomes('done', 'ssh sync');
  expect(jump()).toBe('');
  await world.alice.reads('GitHub keys CHANGED', `− ${fingerprint(MINE)}`);
  await world.runs('key-drift');
  expect(world.alice.sees().join('\n')).not.toContain('Resolved: GitHub keys');
  runs(103, true);
  await world.runs('queued-grants');
  await world.alice.reads('Dropped: SSH access, alice, CT 103', 'None of the keys is on GitHub any more');
  await world.slack.waitFor(
    async () => (await world.store.keptRecords(QUEUED_GRANT_RECORDS)).length === 0,
    'an empty queue',
  );
  await world.runs('key-drift');
  await world.slack.waitFor(() => keysOf(103, 'alice-hub') === '', 'no key in 103');
  await world.alice.reads('NO SSH key: alice');
});

test('what waits for a container is carried out once it runs, and dropped when its lease is over first', async () => {
  await open();
  await granted(115, 'for:8h stopped:wait');
  await world.runs('queued-grants');
  expect(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).toHaveLength(1);
  runs(115, true);
  await world.runs('queued-grants');
  await world.becomes('done', 'ssh grant');
  expect((await world.request()).requester).toBe('automation:queued-grants');
  expect(keysOf(115, 'alice-hub')).toContain(MINE);
  expect([(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).length, (await grants()).length]).toEqual([0, 1]);
  await world.runs('queued-grants');
  runs(103, false);
  await granted(103, 'for:2h stopped:wait');
  world.clock.passes(3 * HOUR);
  await world.runs('queued-grants');
  await world.alice.reads('Dropped: SSH access, alice, CT 103', 'Its time ran out before');
  expect(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).toHaveLength(0);
});

test('what waits for a container is told as carried out only once somebody has approved it, where a rule wants that', async () => {
  const rule =
    'forbid (principal, action == Action::"ssh.grant", resource) unless { context.approvals.operator >= 1 };';
  await open({ config: sitePolicy(`@id("site.grants") ${rule}`) });
  await granted(115, 'stopped:wait');
  runs(115, true);
  await world.runs('queued-grants');
  await world.nina.seesRequest(' for alice, ', 'now that it runs');
  expect(world.nina.sees().join('\n')).not.toContain('SSH access granted');
  await world.nina.clicks('Approve', 'now that it runs');
  await world.becomes('done', 'ssh grant');
  expect(keysOf(115, 'alice-hub')).toContain(MINE);
});

test('an end of access that waits for a container happens once it runs', async () => {
  await open();
  await granted(103);
  runs(103, false);
  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.nina.clicks('Approve', 'remove SSH access:');
  await world.becomes('done', 'ssh revoke');
  expect(jump()).toBe('');
  runs(103, true);
  await world.runs('queued-grants');
  expect((await world.becomes('done', 'ssh revoke')).requester).toBe('automation:queued-grants');
  expect([(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).length, (await grants()).length]).toEqual([0, 0]);
});

test('with the jump node down people are let in without it, and an end of access is finished once it answers', async () => {
  await open();
  await granted(103);
  const before = jump();
  await world.simulator.unplug('ovh1');
  await world.oscar.says('ssh grant person:@oscar vmid:104');
  await world.oscar.reads('SSH access of oscar to CT 104', 'jump:no');
  await world.oscar.says('ssh grant person:@oscar vmid:104 jump:no');
  await world.oscar.reads(' for oscar, ', 'Without a jump host: as asked for (jump:no)');
  await world.nina.clicks('Approve', ' for oscar, ');
  await world.becomes('done', 'ssh grant');
  expect(keysOf(104, 'oscar-hub')).toContain(ed25519('oscar'));
  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.oscar.reads('remove SSH access: alice', 'jump host access ends once ovh1 can be reached');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  expect(readFileSync(inside(103, 'etc/passwd'), 'utf8')).not.toContain('alice-hub');
  await world.oscar.says('ssh who 103');
  expect(await world.oscar.reads('removing it is approved, and waits')).not.toContain('somebody removed it');
  await world.runs('queued-grants');
  await world.runs('access-reconcile');
  expect(world.alice.sees().join('\n')).not.toContain('the account of alice is missing');
  expect([jump(), (await world.store.keptRecords(QUEUED_GRANT_RECORDS)).length]).toEqual([before, 1]);
  await world.simulator.plug('ovh1');
  await world.runs('queued-grants');
  expect(await world.becomes('done', 'ssh revoke')).toMatchObject({ requester: 'automation:queued-grants' });
  expect([jump(), (await world.store.keptRecords(QUEUED_GRANT_RECORDS)).length, (await grants()).length]).toEqual([
    '',
    0,
    1,
  ]);
});

test('with the jump node down who has access gets more of it without it, and the earlier way in keeps its end', async () => {
  await open();
  await granted(103, 'for:2h');
  const [before, lease] = [jump(), keysOf(103, 'alice-hub')];
  await world.simulator.unplug('ovh1');
  await world.oscar.says('ssh grant person:@alice vmid:103 for:8h jump:no');
  await world.oscar.reads(' for alice, ', 'as asked for (jump:no); the earlier access via ovh1 keeps its end');
  await world.nina.clicks('Approve', 'keeps its end');
  await world.slack.waitFor(async () => keysOf(103, 'alice-hub') !== lease, 'a later end');
  await world.becomes('done', 'ssh grant');
  expect(jump()).toBe(before);
  await world.simulator.plug('ovh1');
  await world.runs('access-reconcile');
  expect(world.alice.sees().join('\n')).not.toContain('new finding');
  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  expect([jump(), await grants()]).toEqual(['', []]);
});

test('a way in ends as soon as its jump node answers, though the container is stopped still', async () => {
  await open();
  await granted(103);
  runs(103, false);
  await revokedWithoutJump();
  world.simulator.onSsh({ verb: 'jump.keys.set', mode: 'run' }, REFUSED);
  await world.runs('queued-grants');
  await world.becomes('failed', 'ssh revoke');
  expect(jump()).not.toBe('');
  world.clock.passes(HOUR);
  await world.runs('queued-grants');
  await world.becomes('done', 'ssh revoke');
  expect([jump(), keysOf(103, 'alice-hub').includes(MINE)]).toEqual(['', true]);
  await world.alice.reads(
    'Jump host access removed: alice, CT 103',
    'The keys in the container are removed once it runs.',
  );
  const asked = async () =>
    (await world.store.requests({ limit: 50 })).filter(({ command }) => command === 'ssh revoke').length;
  const before = await asked();
  world.clock.passes(HOUR);
  await world.runs('queued-grants');
  expect(await asked()).toBe(before);
  runs(103, true);
  await world.runs('queued-grants');
  await world.slack.waitFor(async () => (await grants()).length === 0, 'an empty book');
  expect(await world.store.keptRecords(QUEUED_GRANT_RECORDS)).toEqual([]);
});

test('a way in that ends after its container is gone is told as ended', async () => {
  await open();
  await granted(103);
  await revokedWithoutJump();
  const { config } = world.guest(103)!;
  config['net0'] = String(config['net0']).replace(/hwaddr=[^,]+/, 'hwaddr=BC:24:11:99:99:99');
  await world.runs('queued-grants');
  await world.alice.reads('SSH access removed: alice, CT 103', 'The container is gone, or has another MAC address.');
  await world.slack.waitFor(() => jump() === '', 'no way in');
  expect(world.alice.sees().join('\n')).not.toContain('Dropped: ');
});

test('the keys leave a container that has started although its jump host is still down', async () => {
  await open();
  await granted(103);
  runs(103, false);
  await revokedWithoutJump();
  await world.simulator.unplug('ovh1');
  runs(103, true);
  await world.runs('queued-grants');
  expect(readFileSync(inside(103, 'etc/passwd'), 'utf8')).not.toContain('alice-hub');
  const { id } = await world.request();
  world.clock.passes(HOUR);
  await world.runs('queued-grants');
  expect((await world.request()).id).toBe(id);
  await world.simulator.plug('ovh1');
  await world.runs('queued-grants');
  expect([jump(), await grants()]).toEqual(['', []]);
});

test('a removal that a run in doubt or a refusal holds up is posted, and follows within minutes', async () => {
  await open();
  await granted(103);
  runs(103, false);
  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.nina.clicks('Approve', 'remove SSH access:');
  await world.becomes('done', 'ssh revoke');
  await world.oscar.says('start 103');
  const { id } = await world.becomes('waiting', 'ct start');
  await world.store.changeRequestState(id, ['waiting'], 'in-doubt', {}, []);
  runs(103, true);
  await world.runs('queued-grants');
  await world.alice.reads('Still waiting: removing SSH access, alice', `run cancel id:${id}`);
  await world.bot.requests.cancel(id, 'oscar');
  world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, REFUSED);
  await world.runs('queued-grants');
  await world.becomes('failed', 'ssh revoke');
  world.clock.passes(120_000);
  await world.runs('queued-grants');
  expect(await grants()).toEqual([]);
});

test('an approved grant does not wait for an unanswered request about the same access', async () => {
  await open();
  runs(103, false);
  await granted(103, 'for:8h stopped:wait');
  await world.oscar.says('ssh grant person:@alice vmid:103 sudo:yes stopped:wait');
  const { id } = await world.becomes('waiting', 'ssh grant');
  runs(103, true);
  await world.runs('queued-grants');
  expect(await grants()).toMatchObject([{ sudo: false }]);
  await world.nina.clicks('Approve', id);
  await world.nina.reads('Asked again', 'sudo on CT 103');
  expect(await grants()).toMatchObject([{ sudo: false }]);
});
