import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openStore, type SqlStore } from '../../adapters/store/index.ts';
import { MONITORING_STARTED } from '../../src/core/text/common-words.ts';
import { startPostgres } from '../support/fakes/postgres.ts';
import { IS_FULL_RUN } from '../support/setup/extent.ts';
import { type CrashWorld, openCrashWorld, until } from './crash-world.ts';
import { HOOK_SECRET, openSpreadBots, type SpreadBot, type SpreadBots } from './several-bots.ts';

const CLUSTERS = ['lille', 'nantes', 'paris'];
const postgres = await startPostgres();
afterAll(() => postgres?.stop());

let crashWorld: CrashWorld;
let spreadBots: SpreadBots;
/** Only looked into. */
let store: SqlStore;
let leader: SpreadBot;
let second: SpreadBot;
let third: SpreadBot;
/** It has lost its cluster, and logs that as an error. */
let woken: SpreadBot | undefined;

describe.skipIf(!postgres)('three bots that share three clusters', () => {
  beforeEach(async () => {
    const url = await postgres!.fresh();
    crashWorld = await openCrashWorld();
    spreadBots = await openSpreadBots(crashWorld, url, CLUSTERS);
    store = await openStore({ url });
    leader = await spreadBots.bot();
    await until('the first one leads', () => leader.leads());
    await shared(leader);
    [second, third] = await Promise.all([spreadBots.bot(), spreadBots.bot()]);
    await shared(leader, second, third);
    await until('all are monitored', () =>
      told(MONITORING_STARTED, ...CLUSTERS).some((text) => !text.includes('UNKNOWN')),
    );
  });

  afterEach(async () => {
    const errors = spreadBots.log().filter((line) => !woken?.lines.includes(line) && /"level":(50|"error")/.test(line));
    await store.close();
    await spreadBots.close();
    await crashWorld.close();
    expect(errors).toEqual([]);
  });

  test('with spread, another bot takes over the cluster and run of a killed one, and each alert is posted once', async () => {
    const cluster = await clusterOf(second);
    expect((await second.get('/metrics')).match(/^bascule_polls_total\S+/gm)).toEqual([
      `bascule_polls_total{cluster="${cluster}"}`,
    ]);
    await spreadBots.simulator(cluster).unplug('ovh2');
    await until('the lost node is told', async () => (await alerts(cluster, 'node/ovh2')).length > 0);
    await pastFirstLook(cluster);
    const id = await creating(cluster);
    await second.kill();
    spreadBots.simulator(cluster).fillStorage('ovh3', 'local');

    await shared(leader, third);
    await createdOnce(cluster, id);
    await until('the full storage is told', async () => (await alerts(cluster, 'storage/')).length > 0);
    await allTold();
    expect(await alerts(cluster, 'node/ovh2')).toHaveLength(1);
    expect(await alerts(cluster, 'storage/')).toHaveLength(1);
    await shared(leader, third, await spreadBots.bot());
    expect(told(MONITORING_STARTED)).toHaveLength(1);
  });

  test('two hang: one is replaced and ends when it wakes, one with an open call keeps its cluster, and nothing happens twice', async () => {
    const [taken, kept] = [await clusterOf(second), await clusterOf(third)];
    await pastFirstLook(taken);
    const run = await creating(taken);
    second.process.kill('SIGSTOP');
    spreadBots.simulator(taken).fillStorage('ovh3', 'local');
    const { effects, faults } = spreadBots.simulator(kept);
    faults.onRequest({ method: 'POST', path: /\/lxc$/ }, { kind: 'hang', execute: true });
    const open = await approved(`ct create hostname:late node:ovh1 cluster:${kept}`);
    await until('its call has arrived', () => effects.count('create') > 0);
    third.process.kill('SIGSTOP');

    await until('one is taken over', () => told(`cluster ${taken} is monitored again`, 'taken over').length > 0, 120);
    await createdOnce(taken, run);
    await until('the other is told', () => told(`${kept} is NOT MONITORED`).length > 0);
    await until('the leader has tried to take it', () =>
      leader.lines.some((line) => line.includes('stays with') && line.includes(kept)),
    );
    expect(await leader.clusters()).not.toContain(kept);
    expect(await leader.get('/healthz')).toContain('another bot HANGS');
    await until('the full storage is told', async () => (await alerts(taken, 'storage/')).length > 0);

    const writes = () => spreadBots.simulator(taken).requests.filter(({ method }) => method !== 'GET').length;
    const before = writes();
    woken = second;
    second.process.kill('SIGCONT');
    await second.ended;
    expect([second.process.exitCode, writes()]).toEqual([1, before]);
    await third.kill();
    await shared(leader);
    await createdOnce(kept, open);
    await until('that is told too', () => told(`cluster ${kept} is monitored again`).length > 0);
    await allTold();
    await createdOnce(taken, run);
    expect(await alerts(taken, 'storage/')).toHaveLength(1);
    expect([told('is monitored again').length, told('NOT MONITORED').length]).toEqual([2, 0]);
  });

  test.runIf(IS_FULL_RUN)(
    'the leader hangs: it loses its cluster but not the lead, and what waited is told once after it woke and ended',
    async () => {
      const own = await clusterOf(leader);
      await pastFirstLook(own);
      const run = await creating(own);
      leader.process.kill('SIGSTOP');
      spreadBots.simulator(own).fillStorage('ovh3', 'local');
      await until('the others notice', async () => (await second.get('/healthz')).includes('HANGS'), 120);
      await shared(second, third);
      await done(run);
      expect([await second.leads(), await third.leads()]).toEqual([false, false]);

      woken = leader;
      leader.process.kill('SIGCONT');
      await leader.ended;
      await createdOnce(own, run);
      await until('the full storage is told', async () => (await alerts(own, 'storage/')).length > 0);
      await allTold();
      expect(await alerts(own, 'storage/')).toHaveLength(1);
    },
  );

  test('the leader is killed: runs go on, and the next one tells what it had not read yet', async () => {
    const [own, other] = [await clusterOf(leader), await clusterOf(second)];
    await pastFirstLook(other);
    const runs = [await creating(other), await creating(own)] as const;
    leader.process.kill('SIGSTOP');
    spreadBots.simulator(other).fillStorage('ovh3', 'local');
    await until('the news waits for a leader', async () =>
      (await store.letters.addresses()).some(({ cluster, topic }) => cluster === other && topic === 'news'),
    );
    await leader.kill();

    await shared(second, third);
    await createdOnce(other, runs[0]);
    await createdOnce(own, runs[1]);
    await until('the full storage is told', async () => (await alerts(other, 'storage/')).length > 0);
    await allTold();
    expect(await alerts(other, 'storage/')).toHaveLength(1);
    expect([await second.leads(), await third.leads()].sort()).toEqual([false, true]);
  });

  test('a leaver goes from the clusters of all bots in one run, and a webhook may reach any bot', async () => {
    const accounts = () => CLUSTERS.filter((name) => passwd(name).includes('lea-hub'));
    for (const name of CLUSTERS) await done(await approved(`ssh grant person:lea vmid:103 cluster:${name}`));
    expect(accounts()).toEqual(CLUSTERS);
    const cluster = await clusterOf(second);
    await done(await approved(`person remove person:lea cluster:${cluster}`));
    expect(accounts()).toEqual([]);
    expect(await store.requests({ requester: 'oscar' })).toHaveLength(CLUSTERS.length + 1);

    const fencing = {
      type: 'fencing',
      severity: 'error',
      title: "Trying to fence node 'ovh2' ",
      message: "Status:    Try to fence node 'ovh2'\n",
      fields: { hostname: 'ovh2' },
    } as const;
    const hook = `${third.hooks}/hooks/pve/${cluster}`;
    expect(await spreadBots.simulator(cluster).notify(hook, HOOK_SECRET, fencing)).toBe(202);
    await until('the fencing is told', async () => (await alerts(cluster, 'node/ovh2')).length > 0);
  });

  test.runIf(IS_FULL_RUN)(
    'a bot without spread waits until the last of them has stopped, and then finishes their run',
    async () => {
      const alone = await spreadBots.bot(false);
      await stopped(leader);
      await until('another one leads', async () => (await second.leads()) || (await third.leads()));
      await shared(second, third);
      const id = await creating('paris');
      expect(await alone.leads()).toBe(false);
      await Promise.all([stopped(second), stopped(third)]);
      await createdOnce('paris', id);
      await allTold();
      expect(await alone.leads()).toBe(true);
    },
  );
});

const told = (...parts: string[]) => crashWorld.seen().filter((text) => parts.every((part) => text.includes(part)));
const clusterOf = async (bot: SpreadBot) => (await bot.clusters())[0]!;
const passwd = (cluster: string) => readFileSync(join(spreadBots.simulator(cluster).files(103), 'etc/passwd'), 'utf8');

/** Each cluster is with exactly one of them, and each of them has one. */
const shared = (...bots: SpreadBot[]) =>
  until(`${bots.length} bots share the clusters`, async () => {
    const each = await Promise.all(bots.map((bot) => bot.clusters()));
    return each.every(({ length }) => length > 0) && each.flat().sort().join() === CLUSTERS.join();
  });

/** What begins within seconds of it counts as having been there before. */
const pastFirstLook = (cluster: string) =>
  until(
    'the first look is past',
    async () => Date.now() > Number(await store.setting(`incidents/${cluster}/looked`)) + 6000,
  );

const allTold = () =>
  until(
    'nothing waits to be told',
    async () => (await store.letters.addresses()).length + (await store.undelivered()).length === 0,
  );

/** The cards in the channel of all incidents about that. */
async function alerts(cluster: string, about: string): Promise<string[]> {
  const incidents = (await store.incidents({ cluster })).filter(({ key }) => key.includes(about));
  const ofAlerts = incidents.flatMap(({ id }) =>
    crashWorld.seen().filter((text) => text.toLowerCase().includes(`alert ${id}`)),
  );
  // Messages that tell of a change lead to the card, and are none themselves.
  return ofAlerts.filter((text) => !/(Details|changed since):\s+alert /.test(text));
}

async function stopped(bot: SpreadBot): Promise<void> {
  bot.process.kill('SIGTERM');
  await bot.ended;
  expect(bot.process.exitCode).toBe(0);
}

async function approved(command: string): Promise<string> {
  await crashWorld.says('oscar', command);
  const waiting = async () => (await store.requests({ states: ['waiting'], requester: 'oscar' }))[0];
  const { id } = await until(`${command} is asked for`, waiting, 30).catch((error: Error) => {
    throw new Error(`${error.message}\n${crashWorld.seen('oscar').at(-1)}`);
  });
  await crashWorld.clicks('alice', 'Approve', id);
  return id;
}

/** Resolves while the first of its steps is under way. */
async function creating(cluster: string): Promise<string> {
  spreadBots.simulator(cluster).onTask({ type: 'vzcreate' }, { delayMs: 5000 });
  const id = await approved(`ct create hostname:new-${cluster} node:ovh1 cluster:${cluster}`);
  await until('its task has begun', async () => (await store.steps(id)).some(({ upid }) => upid));
  return id;
}

async function done(id: string): Promise<void> {
  await until(`${id} ends`, async () => (await store.request(id))?.endedAt);
  expect(await store.request(id)).toMatchObject({ state: 'done', note: '' });
}

async function createdOnce(cluster: string, id: string): Promise<void> {
  await done(id);
  expect(spreadBots.simulator(cluster).effects.count('create')).toBe(1);
  await until('its card tells the end', () => told(`${id} · `).some((text) => /created/i.test(text.split('\n')[0]!)));
  await until('its requester is notified', () => told(`${id} · `).length > 1);
  expect(told(`${id} · `)).toHaveLength(2);
  expect((await store.auditOf(id)).filter(({ kind }) => kind === 'outcome')).toHaveLength(1);
  expect(await store.brokenLink()).toBeUndefined();
}
