import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { access, accessGranted, around } from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { ask } from './access-plans.ts';
import { openGrantsWorld, stampOf } from './access-world.ts';

/** People let in, kept in, shown and put out, with real files behind the simulator's sshd. */

test('ssh grant, extend and revoke change the keys and their expiry time in the guest and on the jump host', async () => {
  const { world, inside, keysOf, passwd, wayIn, book, approved } = await openGrantsWorld();
  await world.oscar.says('ssh grant person:@alice vmid:103 for:2h sudo:yes');
  await world.oscar.seesRequest(
    'sudo on CT 103 nutrition for alice, 2 hours',
    fingerprint(ed25519('alice')),
    'Logs in as alice-hub',
  );
  expect(passwd(103)).not.toContain('alice-hub');
  await world.nina.clicks('Approve');
  const { id, approvedAt } = await world.becomes('done', 'ssh grant');
  const end = (hours: number, from = approvedAt!) => stampOf(from + hours * 3_600_000);
  expect(keysOf(103)).toBe(`expiry-time="${end(2)}Z" ${ed25519('alice')} bascule:${id}\n`);
  expect(wayIn()).toContain(`expiry-time="${end(2)}Z" ${ed25519('alice')} bascule:${id}:103:alice-hub`);
  expect(existsSync(inside(103, 'etc/sudoers.d/bascule-alice-hub'))).toBe(true);
  expect(await book()).toMatchObject([{ id, person: 'alice', vmid: 103, sudo: true }]);
  const card = await world.oscar.reads('SSH access granted: alice to CT 103', 'The access ends ');
  expect(card).toContain('ssh -J bascule-jump@gate.example.org');
  expect(card).toContain('ProxyJump bascule-jump@gate.example.org');

  await world.oscar.says('ssh who 103');
  await world.oscar.reads(
    '1 account may log in',
    'alice-hub: alice (github alice-hub), with sudo',
    fingerprint(ed25519('alice')),
  );
  await world.vera.says('ssh who 103');
  await world.vera.seesRefusalOf('ssh who');

  const longer = await approved('ssh extend person:@alice vmid:103 for:1d', 'extend sudo on CT 103');
  expect(keysOf(103)).toBe(`expiry-time="${end(24, longer.approvedAt)}Z" ${ed25519('alice')} bascule:${id}\n`);
  expect(wayIn().match(/expiry-time/g)).toHaveLength(1);

  await world.oscar.says('ssh revoke person:@alice vmid:103');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  expect(passwd(103)).not.toContain('alice-hub');
  expect(wayIn()).not.toContain('alice');
  expect(await book()).toEqual([]);
});

const ways = (plan: Plan) => [
  ...new Set(changesOfPlan(plan).flatMap((one) => (one.kind === 'access' ? [one.how] : []))),
];

test.each([
  ['ssh grant', {}, 'running', access, 'give'],
  ['ssh grant', { stopped: 'wait' }, 'stopped', access, 'give'],
  ['ssh extend', { for: '2d' }, 'running', accessGranted, 'give'],
  ['ssh revoke', { account: 'keep' }, 'running', accessGranted, 'end'],
  ['ssh revoke', {}, 'stopped', accessGranted, 'end'],
] as const)('every step of %s %j in a %s container goes the same way', async (name, more, status, there, how) => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status };
  expect(ways(await planOf(name, { ...ask, ...more }, world, around(there())))).toEqual([how]);
});
