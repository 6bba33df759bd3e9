import { afterEach, expect, onTestFinished, test } from 'vitest';
import { startSimulator } from '../../../adapters/simulator/index.ts';
import { readStoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { CAN_APPROVE_UNTIL, RUN_IT } from '../../../src/core/text/common-words.ts';
import { showOlderStoreAlert } from '../../../src/restart/older-store-alert.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import type { Fault } from '../../support/platforms/faults.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

const MINUTE = 60_000;
const ALERT = 'OLDER copy of its store';
let world: World;
afterEach(async () => {
  await world.close();
  expect(world.logged.filter((line) => line.startsWith('BROKEN'))).toEqual([]);
});

function passes(ms: number): void {
  world.tasks.passes(ms);
  world.clock.passes(ms);
}

async function denyAfterCopy() {
  world = await openWorld({ watch: true, automations: [] });
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest();
  const oldScreen = world.nina.screen(CAN_APPROVE_UNTIL);
  const startFromCopy = await copyStoreOf(world);
  await world.alice.denies('in use');
  await world.oscar.reads('DENIED');
  return { oldScreen, startFromCopy };
}

async function expectDenialToStand(): Promise<void> {
  await world.becomes('expired');
  await world.settled();
  expect(world.oscar.sees()[0]).toContain('DENIED');
  expect(world.oscar.sees().join()).not.toMatch(new RegExp(`${CAN_APPROVE_UNTIL}|Expired`));
  expect(world.writes()).toEqual([]);
}

const refuseHistory = (fault: Fault) =>
  world.slack.world.faults.next('conversations.history', ...Array.from({ length: 5000 }, () => fault));

test('a denial that the store has forgotten stays on its card, even after a gap of seconds', async () => {
  const { oldScreen, startFromCopy } = await denyAfterCopy();
  await startFromCopy();
  await world.alice.reads(ALERT, 'may be forgotten');
  await world.nina.clicks('Approve', oldScreen);
  await world.nina.reads('Not counted', 'only its card shows');
  await expectDenialToStand();
  expect((await world.store.auditOf('store')).map(({ kind }) => kind)).toEqual(['older-store']);
  expect(await readStoreDoubt(world.store)).toMatchObject({ isProven: true });
});

test('while the chat does not answer, an old request neither expires nor is shown again, also after another restart', async () => {
  const { startFromCopy } = await denyAfterCopy();
  refuseHistory({ kind: 'http', status: 503, stored: false });
  await startFromCopy(() => passes(3000 * MINUTE));
  await world.restart();
  expect((await world.request()).state).toBe('waiting');
  world.slack.world.faults.clear();
  await world.alice.reads(ALERT);
  await expectDenialToStand();
});

test('a bot that may not read its cards says so after a long gap, and asks afresh in a new message', async () => {
  const { startFromCopy } = await denyAfterCopy();
  refuseHistory({ kind: 'error', error: 'missing_scope' });
  await startFromCopy(() => passes(15 * MINUTE));
  await world.oscar.reads('Closed, result unknown', 'cannot read its earlier card', '/pve ct stop');
  await world.oscar.reads('NOT monitored', 'may have forgotten');
  await expectDenialToStand();
  expect(await readStoreDoubt(world.store)).toMatchObject({ isProven: false });
});

test('after a forgotten read-only mode, a snapshot runs and other changes wait for one click of an admin', async () => {
  world = await openWorld({ watch: true, automations: [] });
  const { alice, oscar } = world;
  const startFromCopy = await copyStoreOf(world);
  passes(MINUTE);
  await oscar.says('readonly on reason:work');
  await oscar.reads('Read-only mode ON');
  await startFromCopy();
  await alice.reads(ALERT);
  await world.restart();

  await oscar.says('snapshot create 120 before');
  await oscar.runsIt();
  await world.becomes('done');
  await oscar.says('ct stop 120');
  await oscar.reads('On hold', 'until an admin allows them');
  await alice.clicks('Approve');
  await oscar.reads('Approved, not started yet', '/pve readonly off');
  await oscar.clicks('Allow changes');
  await oscar.seesRefusal();
  expect(world.guest(120)?.running).toBe(true);

  await alice.clicks('Allow changes');
  await world.becomes('done', 'ct stop');
  await alice.reads('Resolved', 'allowed changes again');
  await world.restart();
  expect((await world.store.auditOf('store')).map(({ kind }) => kind)).toEqual(['older-store', 'changes-allowed']);
});

test('a task alone proves the store older, and allowing changes leaves a read-only mode on', async () => {
  world = await openWorld({ watch: true, automations: [] });
  const { alice } = world;
  await alice.says('readonly on reason:work');
  await alice.reads('Read-only mode ON');
  const startFromCopy = await copyStoreOf(world);
  await alice.says('readonly off');
  await alice.reads('Read-only mode OFF');
  await alice.says('snapshot create 120 before');
  await alice.runsIt();
  await world.becomes('done');
  refuseHistory({ kind: 'error', error: 'missing_scope' });
  await startFromCopy();
  await alice.reads(ALERT, 'Proxmox has 1 task');
  await alice.clicks('Allow changes');
  await alice.reads('Still read-only: off', 'work');
});

test('the alert keeps its own card and button, also if monitoring first starts a moment after it', async () => {
  world = await openWorld({ watch: true, automations: [] });
  const { bot, clock, config, store } = world;
  const at = clock.now() - 1000;
  const older = { from: at, until: at, held: ['off'], proof: 'A task is unknown.' };
  await showOlderStoreAlert(older, at, { config, store, incidents: bot.incidents });
  await world.alice.reads(ALERT, '[Allow changes]');
});

test('on Discord an open card lets its request go on, and a denied or unknown one proves the store older', async () => {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  discord.clock.freeze();
  world = await openWorld({ watch: true, automations: [], discord });
  const at = atDiscord(discord, world);
  refuseHistory({ kind: 'error', error: 'missing_scope' });
  await world.oscar.says('ct stop 120');
  await at('alice').seesRequest();
  await world.settled();
  await world.restart(() => passes(6 * MINUTE));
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
  world = await openWorld({ watch: true, automations: [] });
  await world.oscar.says('ct stop 120');
  await world.oscar.seesRequest();
  await world.settled();
  refuseHistory({ kind: 'error', error: 'missing_scope' });
  await world.restart();
  const startFromCopy = await copyStoreOf(world);
  await world.alice.denies('in use');
  await world.oscar.reads('DENIED');
  await startFromCopy();
  await expectDenialToStand();
  await world.oscar.says('approval list state:all');
  await world.oscar.reads('1 request', 'closed, result unknown');
  await world.oscar.says(`run show ${(await world.request()).id}`);
  expect(await world.oscar.reads('may have run', 'audit show')).not.toContain('No step was started');
});

test.each(['reads', 'cannot read'])(
  'a bot that %s the chat gives back no access whose revocation it has forgotten',
  async (reads) => {
    world = await openWorld({ ssh: true });
    const { alice, oscar } = world;
    await oscar.says('ssh grant person:@oscar vmid:103 for:8h');
    await alice.clicks('Approve');
    await world.becomes('done');
    await world.settled();
    const startFromCopy = await copyStoreOf(world);
    await oscar.says('ssh revoke person:@oscar vmid:103');
    await oscar.runsIt();
    await world.becomes('done', 'ssh revoke');
    if (reads !== 'reads') refuseHistory({ kind: 'error', error: 'missing_scope' });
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

test('a forgotten change that left no task holds changes on the other cluster too', async () => {
  const lab = await startSimulator({ pve: '8.4' });
  onTestFinished(() => lab.close());
  const others = { lab: { urls: lab.urls, token: lab.token('bascule@pve!operate'), fingerprints: [lab.fingerprint] } };
  world = await openWorld({ watch: true, automations: [], others });
  await world.oscar.says('ct resize 120 memory:512 cluster:off');
  await world.oscar.reads(RUN_IT);
  const startFromCopy = await copyStoreOf(world);
  await world.oscar.runsIt();
  await world.becomes('done');
  await startFromCopy();
  await world.alice.reads(ALERT);
  await world.oscar.says('ct stop 120 cluster:lab');
  await world.oscar.reads('On hold');
  expect(world.writes()).toHaveLength(1);
});

test('a step that shows in neither a task nor a card is not sent twice', async () => {
  world = await openWorld({ watch: true, automations: [] });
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
  refuseHistory({ kind: 'error', error: 'missing_scope' });
  await startFromCopy();
  await world.becomes('done');
  expect(world.writes()).toEqual(once);
});
