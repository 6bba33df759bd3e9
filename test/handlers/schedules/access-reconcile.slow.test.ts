import { appendFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { accessReconcile } from '../../../handlers/schedules/access-reconcile.ts';
import { HOUR } from '../../integration/ssh-access/ssh-access.ts';
import { awaitedLater } from '../../support/awaited-later.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { moment } from '../../support/setup/time.ts';
import { MINE, NEW, OTHER, openKeysWorld } from '../ssh/access-world.ts';
import { openAt } from './standing-clock.ts';

test('every night, keys in a guest that differ from the records are reported once, and none is touched', async () => {
  const { world, inside, keysOf, grants, byHand, adopted } = await openKeysWorld();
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
    'Remove alice from 103',
  );
  expect(await world.store.incidents({ states: ['open'] })).toMatchObject([{ kind: 'ssh-access-wrong' }]);
  const told = world.alice.sees().filter((text) => text.includes('SSH access')).length;
  await world.runs('access-reconcile');
  expect(world.alice.sees().filter((text) => text.includes('SSH access'))).toHaveLength(told);
  expect(keysOf(103)).toBe(slipped);
});

test('who is let through the jump node without a grant is told once, and left alone', async () => {
  const { world, jump, granted } = await openKeysWorld();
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

test.each([
  ['just before midnight', '2027-01-13T23:59:59', 'Thu 2027-01-14 07:59 CET', '20270114065959'],
  ['before New Year', '2027-12-31T23:59:59', 'Sat 2028-01-01 07:59 CET', '20280101065959'],
  ['before the clocks go forward', '2027-03-28T01:59', 'Sun 2027-03-28 10:59 CEST', '20270328085900'],
  ['to end at the first 02:30 of autumn', '2027-10-30T18:30', 'Sun 2027-10-31 02:30 CEST', '20271031003000'],
  ['to end at the second', '2027-10-30T19:30', 'Sun 2027-10-31 02:30 CET', '20271031013000'],
  ['before 29 February', '2028-02-28T20:00', 'Tue 2028-02-29 04:00 CET', '20280229030000'],
])('access for 8 hours that is granted %s lasts 8 hours', async (_when, at, shown, forSshd) => {
  const { world, turnTo, granted, grants, keysOf } = await openAt(at, { ssh: true, automations: [accessReconcile] });
  await granted(103, 'for:8h');
  expect(keysOf(103, 'alice-hub')).toContain(`expiry-time="${forSshd}Z"`);
  await world.oscar.says('ssh who 103');
  await world.oscar.reads('may log in', `until ${shown}`);
  await turnTo(moment(at) + 8 * HOUR - 1000);
  await world.runs('access-reconcile');
  expect(await grants()).toHaveLength(1);
  await turnTo(moment(at) + 8 * HOUR);
  await world.runs('access-reconcile');
  await world.becomes('done', 'ssh revoke');
  expect(keysOf(103, 'alice-hub')).toBe('');
});

test('the nightly check runs in its very minute, and a restart in that minute does not repeat it', async () => {
  const { world, cards, turnTo, granted, inside } = await openAt('2027-01-16T03:39:59', {
    ssh: true,
    automations: [accessReconcile],
  });
  await granted(103);
  const addsByHand = (name: string) =>
    appendFileSync(inside(103, 'home/alice-hub/.ssh/authorized_keys'), `${ed25519(name)} ${name}\n`);
  addsByHand('olga');
  await turnTo(moment('2027-01-16T03:39:59.999'));
  expect(cards('new finding')).toHaveLength(0);
  await turnTo(moment('2027-01-16T03:40'));
  expect(cards('new finding')).toHaveLength(1);
  addsByHand('otto');
  await world.restart();
  await turnTo(moment('2027-01-16T03:40:30'));
  expect(cards('new finding')).toHaveLength(1);
  await turnTo(moment('2027-01-17T03:40'));
  expect(cards('new finding')).toHaveLength(2);
});

test('access that is granted while the nightly check is looking is not taken for an intruder’s', async () => {
  const looking = Promise.withResolvers<void>();
  const isGranted = Promise.withResolvers<void>();
  const slowly: typeof accessReconcile.run = (context) => {
    const accounts: typeof context.nodes.accounts = async (node, vmid) => {
      looking.resolve();
      await isGranted.promise;
      return context.nodes.accounts(node, vmid);
    };
    return accessReconcile.run({ ...context, nodes: { ...context.nodes, accounts } });
  };
  const { world, cards, turnTo } = await openAt('2027-01-16T03:39', {
    ssh: true,
    automations: [{ ...accessReconcile, run: slowly }],
  });
  const checked = awaitedLater(turnTo(moment('2027-01-16T03:40')));
  await looking.promise;
  try {
    await world.oscar.says('ssh grant person:@alice vmid:103');
    await world.nina.clicks('Approve', 'CT 103');
    await world.becomes('done', 'ssh grant');
  } finally {
    isGranted.resolve();
  }
  await checked;
  expect([...cards('new finding'), ...cards('Schedule')]).toEqual([]);
});
