import { describe, expect, test } from 'vitest';
import { replay } from '../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../src/core/alerts/news.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { openSite } from '../../health/self-monitored-site.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { openMonitoredWorld, runClusterFor } from '../monitored-world.ts';
import { three } from '../node-timelines.ts';
import { goesOn, watched } from '../polling/watched-world.ts';
import { T0, Timeline } from '../timeline.ts';
import { stories } from './ha/ha-stories.ts';

/** Whether the bot sees anything at all, and whether what it sees is the present. */

const NOW = 1_795_000_000;
const STATUS = '/cluster/status';
const HA = '/cluster/ha/status/current';

const ofBlind = (news: readonly News[]) => news.filter(({ kind }) => /^cluster-(blind|seen)$/.test(kind));
const played = ({ observations }: Pick<Timeline, 'observations'>) =>
  ofBlind(replay({ cluster: 'off', zone: 'UTC', observations, polled: true }));

/** The cluster goes on, but from `from` to `to` seconds each answer is the one that is given here. */
function spoilt(from: number, to: number, spoil: (one: Observation) => Partial<Observation>, line = three()) {
  const { observations } = line.until(to + 60);
  return {
    observations: observations.map((one) =>
      one.at >= T0 + from && one.at < T0 + to ? { ...one, ...spoil(one) } : one,
    ),
  };
}

describe('the alert about a cluster that does not answer', () => {
  test.each([
    ['ETIMEDOUT', { status: 0, error: 'connect ETIMEDOUT' }],
    ['API token REFUSED', { status: 401, error: 'invalid token' }],
    ['API token lacks RIGHTS', { status: 403, error: 'Permission check failed (/, Sys.Audit)' }],
  ])('says “%s” after two minutes, calls it critical after five, and says when it sees again', (words, answer) => {
    const watch = new DetectorDriver();
    watch.sees(STATUS, [{ type: 'node', name: 'ovh1', online: 1 }], NOW);
    for (let at = NOW + 10; at <= NOW + 400; at += 10) {
      watch.sees(STATUS, undefined, at, answer);
      watch.waits(at);
    }
    expect(gistOf(watch.news)).toEqual(['cluster-blind error opens', 'cluster-blind critical goes-on']);
    expect(watch.news.map(({ at }) => at)).toEqual([NOW + 120, NOW + 300]);
    expect(watch.news[0]).toMatchObject({ startedAt: NOW, text: expect.stringContaining(words) });
    expect(gistOf(watch.sees('/version', { version: '9.2' }, NOW + 410))).toContain('cluster-seen info ends');
  });

  test('was not blind while it did not run, nor when its clock jumps', () => {
    const watch = new DetectorDriver();
    watch.sees('/version', { version: '9.2' }, NOW);
    watch.waits(NOW + 5);
    for (const at of [NOW + 7200, NOW + 7210, NOW - 5000, NOW - 4990]) watch.waits(at);
    expect(ofBlind(watch.news)).toEqual([]);
  });
});

describe('a bot that is answered', () => {
  test('with empty lists sees nothing', () => {
    const told = played(spoilt(300, 1500, () => ({ data: [] })));
    expect(gistOf(told)).toEqual([
      'cluster-blind error opens',
      'cluster-blind critical goes-on',
      'cluster-seen info ends',
    ]);
    expect(told[0]!.text).toContain('ovh1: an empty answer');
  });

  test('with a past that stands still says that a failover would not be told', () => {
    const frozen = three().until(300).current('ovh1');
    const told = played(spoilt(300, 3600, ({ endpoint }) => (endpoint === HA ? { data: frozen } : {})));
    expect(gistOf(told)).toEqual(['cluster-blind error opens', 'cluster-seen info ends']);
    expect(told[0]).toMatchObject({ incident: 'blind/ha', at: T0 + 420, startedAt: T0 + 300 });
    expect(told[0]!.text).toBe(
      [
        'HA state UNKNOWN on cluster off for 2 min',
        'A failover would not be posted here.',
        'ovh1: HA has written nothing new',
        'Next: check the services pve-cluster, pve-ha-crm and pve-ha-lrm.',
      ].join('\n'),
    );
  });

  test('with two pasts in turn is not shown the present', () => {
    const pasts = [100, 200].map((t) => three().until(t).current('ovh1'));
    const told = played(
      spoilt(300, 1500, ({ endpoint, at }) => (endpoint === HA ? { data: pasts[(at / 10) % 2] } : {})),
    );
    expect(gistOf(told)).toEqual(['cluster-blind error opens', 'cluster-seen info ends']);
  });

  test('with a past that stands still is not cured by a node without quorum', () => {
    const line = three().until(300);
    const frozen = line.current('ovh1');
    const cut = line.node('ovh2', { quorate: false }).current('ovh2');
    const told = played(
      spoilt(300, 1500, ({ endpoint, at }) =>
        endpoint !== HA ? {} : at === T0 + 600 ? { via: 'ovh2', data: cut } : { data: frozen },
      ),
    );
    expect(gistOf(told)).toEqual(['cluster-blind error opens', 'cluster-seen info ends']);
  });

  test('by HA that it may not look says which right is lost', () => {
    const refused = { status: 403, data: undefined, error: 'Permission check failed (/, Sys.Audit)' };
    const told = played(spoilt(300, 1500, ({ endpoint }) => (endpoint === HA ? refused : {})));
    expect(gistOf(told)).toEqual(['cluster-blind error opens', 'cluster-seen info ends']);
    expect(told[0]!.text).toContain('HA state UNKNOWN on cluster off for 2 min');
    expect(told[0]!.facts).toEqual({ reason: 'ovh1: Permission check failed (/, Sys.Audit)' });
  });

  test('is not blind for one look that shows nothing, again and again', () => {
    const now = (one: Observation) => (one.at / 10) % 3 === 0;
    const frozen = three().until(10).current('ovh1');
    for (const bad of [{ data: [] }, { data: frozen }, { status: 500, data: undefined }])
      expect(played(spoilt(60, 1500, (one) => (now(one) && one.endpoint === HA ? bad : {})))).toEqual([]);
  });

  test('is not blind because HA has nothing to do, and writes nothing by design', () => {
    const line = new Timeline().guest(117, 'wiki', 'ovh2', { ha: false });
    const idle = line.until(10).current('ovh1');
    expect(played(spoilt(10, 3600, ({ endpoint }) => (endpoint === HA ? { data: idle } : {}), line))).toEqual([]);
  });

  test('again after it was away sees a cluster that has just started as it is', () => {
    const { observations } = three().until(1200);
    const old = observations.filter(({ at }) => at === T0 + 290).find(({ endpoint }) => endpoint === HA)!;
    const booting = observations
      .filter(({ at }) => at < T0 + 300 || at >= T0 + 900)
      .map((one) => (one.endpoint === HA && one.at >= T0 + 900 && one.at < T0 + 960 ? { ...old, at: one.at } : one));
    expect(played({ observations: booting })).toEqual([]);
  });

  test.each(stories)('is not blind when $title', ({ timeline }) => {
    expect(played(timeline)).toEqual([]);
  });
});

test('when a cluster answers again, its alert says from when to when it was not monitored', async () => {
  const world = await openMonitoredWorld();
  const { simulator, oscar } = world;
  await runClusterFor(world, 3);
  for (const node of simulator.nodes) await simulator.unplug(node);
  await runClusterFor(world, 4);
  await oscar.reads('NO ANSWER from cluster off');
  for (const node of simulator.nodes) await simulator.plug(node);
  await runClusterFor(world, 1);
  await oscar.reads('Cluster off answers again', 'Not monitored from about', 'in those 4 min');
});

test('nobody answers: the poller backs off, says once that it is blind, and sees again', async () => {
  const { world, news } = await watched();
  await world.polls();
  for (const node of world.simulator.nodes) await world.simulator.silence(node);
  await goesOn(world, 200);
  expect(world.bot.poller.counts().get('off')).toMatchObject({ missed: 20, broken: 0 });
  expect(news.filter(({ kind }) => kind === 'cluster-blind')).toHaveLength(1);
  for (const node of world.simulator.nodes) await world.simulator.unsilence(node);
  await goesOn(world, 20);
  expect(news.filter(({ kind }) => kind === 'cluster-seen')).toHaveLength(1);
  expect(
    news.filter(({ severity }) => severity === 'critical' || severity === 'error').map(({ kind }) => kind),
  ).toEqual(news.filter(({ kind }) => kind === 'cluster-blind').map(({ kind }) => kind));
});

test('a cluster that stays silent is critical after five minutes, names its guests, and is reminded of', async () => {
  const { world } = await watched({ automations: [] });
  await world.polls();
  for (const node of world.simulator.nodes) await world.simulator.silence(node);
  await goesOn(world, 300);
  await world.alice.reads('NO ANSWER from cluster off', 'Last seen there', '103 nutrition');
  await world.alice.reads(MONITORING_STARTED).then((card) => expect(card).not.toContain('no problems'));
  const alert = async () => (await world.store.incidents({ cluster: 'off' })).find(({ key }) => key === 'blind');
  expect(await alert()).toMatchObject({ severity: 'critical', reminders: 0 });
  await goesOn(world, 16 * 60);
  await expect.poll(alert).toMatchObject({ reminders: 1 });
});

test('a token that may no longer look at the cluster makes the bot blind, and the card names the right', async () => {
  const { world, news } = await watched();
  await world.polls();
  for (const { ugid } of [...world.simulator.world.state.acl]) world.simulator.revoke(ugid, '/');
  await goesOn(world, 200);
  expect(news.filter(({ kind }) => kind === 'cluster-blind')).toHaveLength(1);
  await world.alice.reads('API token lacks RIGHTS on cluster off', 'Sys.Audit');
});

test('a changed certificate is named in the title, with its whole fingerprint', async () => {
  const { world, checks, passes } = await openSite({ cluster: { fingerprints: ['AB'.repeat(32)] } });
  for (let poll = 0; poll < 5; poll++) {
    passes(50);
    await world.polls();
  }
  await world.oscar.reads('Certificate CHANGED: cluster off', world.simulator.fingerprint, 'bascule init');
  expect(await checks()).toEqual([]);
});
