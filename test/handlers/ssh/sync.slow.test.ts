import { expect, test } from 'vitest';
import { setIdentity } from '../../../adapters/simulator/cluster/identity.ts';
import { HOUR, REFUSED } from '../../integration/ssh-access/ssh-access.ts';
import { fingerprint } from '../../support/platforms/github-keys.ts';
import { MINE, NEW, OTHER, openKeysWorld } from './access-world.ts';

test('Apply writes GitHub’s keys after approval, in every container, and foreign lines stay', async () => {
  const { world, keysOf, grants, byHand, adopted } = await openKeysWorld();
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
  const { world, keysOf, granted } = await openKeysWorld({ pve: '9.3' });
  await granted(103);
  setIdentity(world.simulator.world, world.guest(103)!);
  world.github.change('alice-hub', NEW);
  await world.oscar.says('ssh sync person:@alice');
  await world.oscar.reads('has another identity now');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'ssh sync');
  expect(keysOf(103, 'alice-hub')).not.toContain('ssh-ed25519');
});

test('a lease keeps its end when its keys change, inside and on the jump node; when it is over the night clears it', async () => {
  const { world, keysOf, grants, jump, granted } = await openKeysWorld();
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

test('a container that fails holds up no other, and the book tells only what happened', async () => {
  const { world, keysOf, grants, jump, granted } = await openKeysWorld({}, 'apply');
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
