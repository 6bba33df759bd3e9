import { expect, test } from 'vitest';
import { readStoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { ALERT, MINUTE, openRestartWorld, passes, refuseHistory } from './restart-world.ts';

async function denyAfterCopy() {
  const world = await openRestartWorld({ watch: true, automations: [] });
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest();
  const oldScreen = world.nina.screen(CAN_APPROVE_UNTIL);
  const startFromCopy = await copyStoreOf(world);
  await world.alice.denies('in use');
  await world.oscar.reads('DENIED');
  return { world, oldScreen, startFromCopy };
}

async function expectDenialToStand(world: World): Promise<void> {
  await world.becomes('expired');
  await world.settled();
  expect(world.oscar.sees()[0]).toContain('DENIED');
  expect(world.oscar.sees().join()).not.toMatch(new RegExp(`${CAN_APPROVE_UNTIL}|Expired`));
  expect(world.writes()).toEqual([]);
}

test('a denial that the store has forgotten stays on its card, even after a gap of seconds', async () => {
  const { world, oldScreen, startFromCopy } = await denyAfterCopy();
  await startFromCopy();
  await world.alice.reads(ALERT, 'may be forgotten');
  await world.nina.clicks('Approve', oldScreen);
  await world.nina.reads('Not counted', 'only its card shows');
  await expectDenialToStand(world);
  expect((await world.store.auditOf('store')).map(({ kind }) => kind)).toEqual(['older-store']);
  expect(await readStoreDoubt(world.store)).toMatchObject({ isProven: true });
});

test('while the chat does not answer, an old request neither expires nor is shown again, also after another restart', async () => {
  const { world, startFromCopy } = await denyAfterCopy();
  refuseHistory(world, { kind: 'http', status: 503, stored: false });
  await startFromCopy(() => passes(world, 3000 * MINUTE));
  await world.restart();
  expect((await world.request()).state).toBe('waiting');
  world.slack.world.faults.clear();
  await world.alice.reads(ALERT);
  await expectDenialToStand(world);
});

test('a bot that may not read its cards says so after a long gap, and asks afresh in a new message', async () => {
  const { world, startFromCopy } = await denyAfterCopy();
  refuseHistory(world, { kind: 'error', error: 'missing_scope' });
  await startFromCopy(() => passes(world, 15 * MINUTE));
  await world.oscar.reads('Closed, result unknown', 'cannot read its earlier card', '/pve ct stop');
  await world.oscar.reads('NOT monitored', 'may have forgotten');
  await expectDenialToStand(world);
  expect(await readStoreDoubt(world.store)).toMatchObject({ isProven: false });
});

test('on Discord an open card lets its request go on, and a denied or unknown one proves the store older', async () => {
  const discord = await openDiscord();
  discord.clock.freeze();
  const world = await openRestartWorld({ watch: true, automations: [], discord });
  const at = atDiscord(discord, world);
  refuseHistory(world, { kind: 'error', error: 'missing_scope' });
  await world.oscar.says('ct stop 120');
  await at('alice').seesRequest();
  await world.settled();
  await world.restart(() => passes(world, 6 * MINUTE));
  expect((await world.request()).state).toBe('waiting');

  const startFromCopy = await copyStoreOf(world);
  await world.alice.denies();
  await at('alice').reads('DENIED');
  await world.oscar.says('ct reboot 117');
  await at('alice').reads('reboot CT 117');
  const { id } = await world.request();
  await startFromCopy();
  await world.alice.reads(ALERT);
  expect((await world.becomes('expired')).note).toContain('only its card shows');
  await world.slack.waitFor(async () => (await world.store.auditOf(id)).some(({ kind }) => kind === 'forgotten'));
});

test('without its card, a waiting request outlasts a short stop, but not what may be a replica', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest();
  await world.settled();
  refuseHistory(world, { kind: 'error', error: 'missing_scope' });
  await world.restart();
  const startFromCopy = await copyStoreOf(world);
  await world.alice.denies('in use');
  await world.oscar.reads('DENIED');
  await startFromCopy();
  await expectDenialToStand(world);
  await world.oscar.says('approval list state:all');
  await world.oscar.reads('1 request', 'closed, result unknown');
  await world.oscar.says(`run show ${(await world.request()).id}`);
  expect(await world.oscar.reads('may have run', 'audit show')).not.toContain('No step was started');
});

test.each(['reads', 'cannot read'])(
  'a bot that %s the chat gives back no access whose revocation it has forgotten',
  async (reads) => {
    const world = await openRestartWorld({ ssh: true });
    const { alice, oscar } = world;
    await oscar.says('ssh grant person:@oscar vmid:103 for:8h');
    await alice.clicks('Approve');
    await world.becomes('done');
    await world.settled();
    const startFromCopy = await copyStoreOf(world);
    await oscar.says('ssh revoke person:@oscar vmid:103');
    await oscar.runsIt();
    await world.becomes('done', 'ssh revoke');
    if (reads !== 'reads') refuseHistory(world, { kind: 'error', error: 'missing_scope' });
    await startFromCopy();
    await alice.reads('may have been revoked');

    world.github.change('oscar-hub', ed25519('new'));
    await world.runs('key-drift');
    await alice.says('ssh sync person:@oscar');
    await alice.reads('No key was changed', 'record of their removal');
    await alice.says('ssh extend person:@oscar vmid:103 for:20h');
    await alice.reads('not extended', 'record of their removal');
    expect(alice.sees().join()).not.toMatch(/\[Apply|\[Grant|ssh grant/);
  },
);

test('a step that shows in neither a task nor a card is not sent twice', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  world.tasks.hold(() => world.writes().some((call) => call.endsWith('/start')));
  await world.oscar.says('ct create hostname:copied node:ovh1');
  await world.alice.clicks('Approve');
  const { id } = await world.becomes('running');
  await expect.poll(async () => (await world.store.steps(id)).find(({ name }) => name === 'start')?.upid).toBeDefined();
  const startFromCopy = await copyStoreOf(world);
  expect(world.writes()).not.toContain('POST /cluster/replication');
  world.tasks.release();
  await world.becomes('done');
  const once = world.writes();
  expect(once).toContain('POST /cluster/replication');
  refuseHistory(world, { kind: 'error', error: 'missing_scope' });
  await startFromCopy();
  await world.becomes('done');
  expect(world.writes()).toEqual(once);
});
