import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fingerprint } from '../../support/platforms/github-keys.ts';
import { MINE, NEW, OTHER, openKeysWorld } from '../ssh/access-world.ts';

test('every night: a line somebody slipped in under our mark is told once, foreign ones too, and none is touched', async () => {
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
    '1 older finding is still there',
  );
  const told = world.alice.sees().filter((text) => text.includes('on cluster off')).length;
  await world.runs('access-reconcile');
  expect(world.alice.sees().filter((text) => text.includes('on cluster off'))).toHaveLength(told);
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
