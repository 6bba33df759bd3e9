import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { QUEUED_GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { openGrantsWorld, stampOf } from './access-world.ts';

test('a grant for a stopped container waits, is carried out with what was approved, and its end waits too', async () => {
  const { world, keysOf, passwd, wayIn, book, approved } = await openGrantsWorld();
  const asked = await approved('ssh grant person:@alice vmid:115 stopped:wait', 'once it runs');
  expect(passwd(115)).not.toContain('alice-hub');
  // What GitHub shows by then was not approved.
  world.github.change('alice-hub', ed25519('alice'), ed25519('another'));
  await world.runs('queued-grants');
  expect(await book()).toEqual([]);
  world.guest(115)!.running = true;
  await world.runs('queued-grants');
  expect(await world.becomes('done', 'ssh grant')).toMatchObject({ requester: 'automation:queued-grants' });
  const end = stampOf(asked.approvedAt! + 8 * 3_600_000);
  expect(keysOf(115)).toBe(`expiry-time="${end}Z" ${ed25519('alice')} bascule:${asked.id}\n`);
  expect(await book(QUEUED_GRANT_RECORDS)).toEqual([]);

  world.guest(115)!.running = false;
  await world.oscar.says('ssh revoke person:@alice');
  await world.oscar.reads('it is stopped. Jump host access ends now');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  expect(wayIn()).not.toContain('alice');
  expect(keysOf(115)).toContain(ed25519('alice'));
  world.guest(115)!.running = true;
  await world.runs('queued-grants');
  expect(await world.becomes('done', 'ssh revoke')).toMatchObject({ requester: 'automation:queued-grants' });
  expect(passwd(115)).not.toContain('alice-hub');
  expect([...(await book()), ...(await book(QUEUED_GRANT_RECORDS))]).toEqual([]);
});

test('a grant leaves lines of others alone, says that they are there, and shows them', async () => {
  const { world, inside, keysOf, letIn } = await openGrantsWorld();
  await letIn();
  const foreign = `${ed25519('olga')} olga@home`;
  writeFileSync(inside(103, 'home/alice-hub/.ssh/authorized_keys'), `${foreign}\n${keysOf(103)}`);
  await world.oscar.says('ssh who 103');
  await world.oscar.reads(`! ${fingerprint(ed25519('olga'))} ed25519 (olga@home): added by hand, no end`);
  await world.oscar.says('ssh revoke person:@alice vmid:103 account:keep');
  await world.oscar.reads('opens nothing any more: 1 other key of alice-hub in CT 103');
  await world.nina.clicks('Approve', 'remove SSH access: alice');
  await world.becomes('done', 'ssh revoke');
  expect(keysOf(103)).toBe(`${foreign}\n`);
});
