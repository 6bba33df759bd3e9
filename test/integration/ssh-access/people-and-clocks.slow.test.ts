import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { accessReconcile } from '../../../handlers/schedules/access-reconcile.ts';
import { queuedGrants } from '../../../handlers/schedules/queued-grants.ts';
import { connectClusters } from '../../../src/app.ts';
import { departureFindings } from '../../../src/cli/doctor/departed-people.ts';
import { makeLog } from '../../../src/core/log.ts';
import { saveStoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { CheckedClock } from '../../../src/health/checked-clock.ts';
import { nodeClockReader } from '../../../src/health/node-clocks.ts';
import { accessIn, HOUR, openSshAccessWorld } from '../../integration/ssh-access/ssh-access.ts';
import { PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

let world: World;
let discord: FakeDiscord;
const { granted, grants, inside } = accessIn(() => world);

beforeAll(async () => {
  discord = await startDiscord();
  world = await openSshAccessWorld({ discord, automations: [accessReconcile, queuedGrants] }, 'ask');
  await granted(103, 'for:8h');
  await granted(120, 'for:8h');
});
afterAll(async () => {
  await world.close();
  await discord.stop();
});

test('a login that changes hands before its first grant is refused', async () => {
  await world.bot.selfMonitor.pass();
  world.github.rename('oscar-hub', 'oscar-new');
  world.github.person('oscar-hub', ed25519('stranger'));
  await world.nina.says('ssh grant oscar 103');
  await world.nina.reads('oscar-hub', 'oscar-new');
});

test('somebody who has left is reported with their access, and is awaited only while they are in a chat', async () => {
  const account = world.slack.world.users.get(PEOPLE.alice.slack)!;
  const { id } = discord.user('alice');
  const member = discord.world.members.get(id)!;
  const waitingCard = async (vmid: number) => {
    await world.bot.selfMonitor.pass();
    await world.oscar.says(`ct stop ${vmid}`);
    return world.oscar.reads(`stop CT ${vmid}`, 'Requested by');
  };
  account.deleted = true;
  expect(await waitingCard(120)).toContain('alice or nina');
  await world.oscar.reads('No longer in Slack: alice still has SSH access', 'the role admin', 'Remove all access');
  discord.world.members.delete(id);
  expect(await waitingCard(103)).not.toMatch(/alice/i);
  expect(await departureFindings(world.config)).toMatchObject([
    { about: 'access of alice', says: expect.stringContaining('Slack or Discord') },
  ]);
  discord.failNext('get-member', { kind: 'http', status: 403, stored: false });
  await world.bot.selfMonitor.pass();
  const [alert] = await world.store.incidents({ states: ['open'] });
  expect(alert?.news.at(-1)?.text).toContain('No longer in Slack or Discord');
  account.deleted = false;
  discord.world.members.set(id, member);
  await world.bot.selfMonitor.pass();
  await world.oscar.reads('alice is back');
});

test('doctor reports the grants of somebody who was only taken out of the config', async () => {
  expect(await departureFindings({ ...world.config, people: {} })).toMatchObject([
    { says: 'the config no longer lists alice, who still has SSH access' },
  ]);
});

test('after a gap access is compared at once, and only what was seen since is offered again', async () => {
  const loseKeys = (vmid: number) => writeFileSync(inside(vmid, 'home/alice-hub/.ssh/authorized_keys'), '');
  loseKeys(103);
  await saveStoreDoubt(world.store, { from: 0, until: world.clock.now(), isProven: false });
  expect(await world.oscar.reads('may have been revoked', 'Remove alice from 103')).not.toContain('again');
  await world.settled();
  loseKeys(120);
  world.clock.passes(2000);
  await world.runs('access-reconcile');
  await world.oscar.reads('Grant alice 120 again');
});

test('a grant that waited for its guest is not applied from a store that is proven older', async () => {
  world.guest(110)!.running = false;
  await granted(110, 'stopped:wait');
  await saveStoreDoubt(world.store, { from: 0, until: world.clock.now(), isProven: true });
  // A later gap that proves nothing does not clear the doubt.
  await saveStoreDoubt(world.store, { from: 0, until: world.clock.now(), isProven: false });
  world.guest(110)!.running = true;
  await world.runs('queued-grants');
  await world.oscar.reads('Waiting SSH access NOT applied');
  expect(await grants()).toHaveLength(2);
});

test('a clock that the nodes contradict is named, and removes no grant and no old request', async () => {
  const check: CheckedClock = new CheckedClock({ ...world.clock }, () => nodeClockReader(clusters)());
  const clusters = connectClusters(world.config, check, makeLog('silent'));
  const { id } = await world.request('ssh grant');
  await check.compare();
  // The bot itself goes by the wrong time here, as it does where too few nodes can correct it.
  Object.assign(world.clock, { check });
  world.clock.passes(500 * 24 * HOUR);
  await world.runs('access-reconcile');
  await world.runs('queued-grants');
  await world.bot.selfMonitor.pass();
  await world.oscar.reads('Clocks DIFFER', 'ahead of all 4 nodes');
  await clusters[0]!.close();
  expect(await grants()).toHaveLength(2);
  expect(await world.store.request(id)).toBeDefined();
  expect(world.oscar.sees().join()).not.toContain('Dropped');
});
