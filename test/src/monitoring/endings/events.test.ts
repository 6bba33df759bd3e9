import { describe, expect, test } from 'vitest';
import type { DetectedNews, DetectorWorld } from '../../../../src/core/alerts/news.ts';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { damageClearedNews } from '../../../../src/monitoring/detectors/backup-server/news.ts';
import { endHangingBackupAlert } from '../../../../src/monitoring/detectors/backups/long-running.ts';
import { endFailoverCleanup } from '../../../../src/monitoring/detectors/ha/cleanup-news.ts';
import { seeServiceAfterError } from '../../../../src/monitoring/detectors/ha/errors.ts';
import { endFailedMoves } from '../../../../src/monitoring/detectors/ha/failing-moves.ts';
import type { HaContext } from '../../../../src/monitoring/detectors/ha/memory.ts';
import { DEFAULT_MONITORING_LIMITS } from '../../../../src/monitoring/detectors/index.ts';
import { reportNodeBack } from '../../../../src/monitoring/detectors/nodes/back.ts';
import { notificationsDetector } from '../../../../src/monitoring/detectors/notifications.ts';
import { checkReplicationJob } from '../../../../src/monitoring/detectors/replication/news.ts';
import { restartedGuestsDetector } from '../../../../src/monitoring/detectors/restarted-guests.ts';
import { answeredAgainNews } from '../../../../src/monitoring/detectors/unanswered/news.ts';
import { earlierCephIncidentDetector } from '../../../../src/monitoring/systems/ceph/earlier-releases.ts';
import { endPoolAlertsUnseen, updateDamageAlert } from '../../../../src/monitoring/systems/zfs-pools/posting/news.ts';
import { type AlertState, alertStateOf, NOW } from '../alert-state.ts';

/** How the alerts end that follow events, not lasting conditions. Each case has only the fields that its rule reads. */

const worldWith = (more: object = {}) =>
  ({ guests: {}, nodes: {}, trouble: {}, syncs: {}, limits: DEFAULT_MONITORING_LIMITS, ...more }) as DetectorWorld;

/** Without news, the alert stays as it is. */
function alertStateAfter(news: readonly DetectedNews[] | undefined): AlertState {
  expect(news?.length).toBeLessThan(2);
  return news?.[0] ? alertStateOf(news[0]) : 'stays open';
}

function reportedBy(rule: (context: HaContext) => void, memory: object = {}): DetectedNews[] {
  const news: DetectedNews[] = [];
  const report = (one: DetectedNews) => news.push(one);
  rule({ at: NOW, world: worldWith(), memory: { nodes: {}, services: {}, ...memory }, report } as unknown as HaContext);
  return news;
}

// biome-ignore format: this is a table
test.each<[string, object, object, AlertState]>([
  ['runs', { crm: 'started', state: 'started' }, {}, 'resolved'],
  ['is still starting after a long time', { crm: 'started', state: 'starting' }, { errorLeftAt: NOW - DAY }, 'stays open'],
  ['has been disabled for almost 15 minutes', { request: 'disabled' }, { errorLeftAt: NOW - 15 * MINUTE + 1 }, 'stays open'],
  ['has been disabled for 15 minutes', { request: 'disabled' }, { errorLeftAt: NOW - 15 * MINUTE }, 'no longer seen'],
  ['belongs to the alert of a failover', { crm: 'started', state: 'started' }, { move: { failed: true } }, 'stays open'],
])('a guest has left HA’s error state and %s', (_, row, more, alertState) => {
  const service = { node: 'ovh1', error: NOW - DAY, ...more };
  const news = reportedBy((context) => seeServiceAfterError(context, { sid: 'ct:103', ...row } as never, service as never));
  expect(alertStateAfter(news)).toBe(alertState);
  const serviceError = { kind: 'service-error', severity: 'critical', incident: 'ha/ct:103', startedAt: NOW - DAY, endedAt: NOW, facts: { needsManual: expect.anything() } };
  for (const end of news) expect(end).toMatchObject(serviceError);
});

test.each<[string, object, string | undefined, AlertState, RegExp]>([
  ['has moved', {}, 'ovh2', 'resolved', /moved to ovh2, after 5 min/],
  ['stays where it is', {}, undefined, 'no longer seen', /stays on ovh1/],
  ['was removed from HA', { missed: 1 }, undefined, 'no longer seen', /removed/],
  ['has moved before anybody was told', { tries: { since: NOW } }, 'ovh2', 'stays open', /^$/],
  ['has moved at the first try', { tries: undefined }, 'ovh2', 'stays open', /^$/],
])('a guest that HA failed to move %s', (_, more, to, alertState, text) => {
  const service = { node: 'ovh1', target: 'ovh2', tries: { since: NOW - 300, told: true }, ...more };
  const news = reportedBy((context) => endFailedMoves(context, 'ct:103', service as never, to));
  expect([alertStateAfter(news), news[0]?.text ?? '']).toEqual([alertState, expect.stringMatching(text)]);
  expect(Object.keys(service)).not.toContain('tries');
  const end = { kind: 'ha-move-failing', severity: 'warning', incident: 'ha/ct:103/move', from: 'ovh1', to };
  for (const one of news) expect(one).toMatchObject(end);
});

test.each<[string, object, AlertState]>([
  ['is done', { saidCleanup: 'x' }, 'resolved'],
  [
    'can no longer be followed',
    { saidCleanup: 'x', unproven: 'ovh2 has failed again', mayGoHome: [103] },
    'no longer seen',
  ],
  ['was never asked for', {}, 'stays open'],
])('the cleanup after a failover %s', (_, aftermath, alertState) => {
  const news = reportedBy((context) => endFailoverCleanup(context, 'ovh2', aftermath as never));
  expect([alertStateAfter(news), news[0]?.offers, aftermath]).toEqual([alertState, undefined, {}]);
  for (const { text } of news) expect(text).toMatch(alertState === 'resolved' ? /nothing is left/ : /failed again/);
});

test.each([
  [{}, [{ command: 'ct migrate', options: { vmid: '103', target: 'ovh2' } }]],
  [{ unproven: 'ovh2 has failed again' }, undefined],
])('the end of a cleanup with %j offers the guests that are away these ways home: %j', (more, offers) => {
  const guests = { 103: { type: 'lxc', node: 'ovh1' }, 110: { type: 'lxc', node: 'ovh2' } };
  const aftermath = { saidCleanup: 'x', mayGoHome: [103, 110, 999], ...more };
  const [end] = reportedBy((context) =>
    endFailoverCleanup({ ...context, world: worldWith({ guests }) }, 'ovh2', aftermath as never),
  );
  expect(end).toMatchObject({
    kind: 'failover-cleanup',
    incident: 'failover/ovh2',
    from: 'ovh2',
    endedAt: NOW,
    offers,
  });
});

describe('a node is back', () => {
  const failedMove = (move: object = {}, request = 'started') => ({
    request,
    move: { failed: true, from: 'ovh2', ...move },
  });

  // biome-ignore format: this is a table
  test.each<[string, object, object | undefined, AlertState, string]>([
    ['after a failover', {}, undefined, 'resolved', 'node-back info'],
    ['after a moment, with nothing moved', { moved: 0, confirmed: false }, undefined, 'resolved', 'node-unreachable-brief warning'],
    ['after longer, with nothing moved', { moved: 0 }, undefined, 'resolved', 'node-back info'],
    ['after a shutdown', { kind: 'node-shutdown', moved: 0, confirmed: false }, undefined, 'resolved', 'node-back info'],
    ['and a guest was given up', { givenUp: [103] }, undefined, 'no longer seen', 'node-back info'],
    ['and a guest is down since its failover', {}, failedMove(), 'stays open', 'node-back info'],
    ['and that guest runs again', {}, failedMove({ endedAt: NOW }), 'resolved', 'node-back info'],
    ['and that guest is meant to be stopped', {}, failedMove({}, 'stopped'), 'resolved', 'node-back info'],
    ['and that guest is of another node', {}, failedMove({ from: 'ovh3' }), 'resolved', 'node-back info'],
  ])('%s', (_, more, service, alertState, kind) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const node = { open: outage } as { open?: object; unsolved?: object };
    const services = service ? { 'ct:103': service } : {};
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', node as never, outage as never), { services });
    expect([alertStateAfter(news), `${news[0]?.kind} ${news[0]?.severity}`]).toEqual([alertState, kind]);
    expect([node.open, node.unsolved]).toEqual([undefined, alertState === 'stays open' ? outage : undefined]);
  });

  // biome-ignore format: this is a table
  test.each<[string, object, object | undefined, object]>([
    ['after a failover', {}, undefined, {}],
    ['after a moment', { moved: 0, confirmed: false, said: undefined }, undefined, { instead: ['node-lost'] }],
    ['and a guest is down', {}, failedMove(), { stillDown: [], up: NOW }],
    ['with changes that only it has', { rescue: [{ job: '103-0' }] }, undefined, { rescue: [{ job: '103-0' }] }],
  ])('%s, and these facts go with it', (_, more, service, facts) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const services = service ? { 'ct:103': service } : {};
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', { open: outage, cutSilent: true } as never, outage as never), { services });
    expect(news).toMatchObject([{ incident: 'node/ovh2', node: 'ovh2', at: NOW, startedAt: NOW - 600 }]);
    expect({ ...news[0]?.facts, followed: undefined }).toEqual(facts);
  });

  const cutOff = { cutSince: NOW - 600, answeredAt: NOW };
  // biome-ignore format: this is a table
  test.each<[string, object, object, RegExp, [] | undefined]>([
    ['from a failover', {}, cutOff, /is back, after 10 min$/, undefined],
    ['and that was found late', { isFoundLate: true }, {}, /is back, after at most 10 min$/, undefined],
    ['after a moment', { moved: 0, confirmed: false }, {}, /answers again/, undefined],
    ['and had only lost its quorum', { moved: 0 }, cutOff, /ran all the time/, []],
    ['and had fallen silent without quorum', { moved: 0 }, { ...cutOff, cutSilent: true }, /is back/, undefined],
    ['and was never cut off', { moved: 0 }, {}, /is back/, undefined],
  ])('%s, which its words say', (_, more, node, text, stillDown) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', { ...node } as never, outage as never));
    expect(news).toMatchObject([{ text: expect.stringMatching(text), facts: { stillDown } }]);
  });

  test.each([
    [{}, ['node-lost opens', 'node-back goes-on']],
    [{ said: 'x' }, ['node-back goes-on']],
  ])('and its outage is posted first unless it was: %j', (more, said) => {
    const lists = { guests: [], stillDown: [], movedStopped: [], rescue: [] };
    const outage = { kind: 'node-lost', startedAt: NOW - 600, moved: 1, confirmed: true, ...lists, ...more };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', {} as never, outage as never, true), {
      nodes: {},
      jobs: {},
    });
    expect(news.map(({ kind, phase }) => `${kind} ${phase}`)).toEqual(said);
  });

  test('but since an unknown time, which is a fault of the program', () => {
    const unsolved = {} as never;
    expect(() => reportedBy((context) => reportNodeBack(context, 'ovh2', { unsolved } as never, unsolved))).toThrow(
      /since when/,
    );
  });

  test('and its last guest runs only later, so the alert ends with the time of its return', () => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, moved: 1, confirmed: true, said: 'x', rescue: [] };
    const node = { unsolved: outage, backAt: NOW - 300 };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', node as never, outage as never));
    expect([alertStateAfter(news), news[0]?.at]).toEqual(['resolved', NOW - 300]);
    expect(node).toStrictEqual({ backAt: NOW - 300 });
  });
});

test.each<[(string | undefined)[], AlertState]>([
  [['running', 'running'], 'resolved'],
  [['running', 'stopped'], 'stays open'],
  [[undefined, 'unknown'], 'stays open'],
  [['running', undefined], 'no longer seen'],
])('two guests that stayed down after an outage are %j', (states, alertState) => {
  const guests = Object.fromEntries(states.flatMap((status, vmid) => (status ? [[vmid, { vmid, status }]] : [])));
  const memory = { ran: {}, stillDown: { outage: [{ vmid: 0 }, { vmid: 1 }] } };
  const news = restartedGuestsDetector.passTime?.(memory, NOW, worldWith({ guests }));
  expect(alertStateAfter(news)).toBe(alertState);
  for (const end of news ?? []) expect(end).toMatchObject({ kind: 'guest-up', incident: 'outage' });
  expect('outage' in memory.stillDown).toBe(alertState === 'stays open');
});

describe('after a mail', () => {
  const online = { nodes: { ovh2: { online: true } } };
  const fenced = (ago: number) => ({ fenced: { ovh2: NOW - ago } });
  const disk = (ago: number) => ({ disks: { sda: { node: 'ovh2', disk: 'sda', at: NOW - ago } } });

  test.each<[string, object, object, AlertState]>([
    ['a fenced node is online ten minutes later', fenced(600), online, 'resolved'],
    ['it is online sooner', fenced(599), online, 'stays open'],
    ['it is offline', fenced(600), { nodes: { ovh2: { online: false } } }, 'stays open'],
    ['it is not known', fenced(600), {}, 'stays open'],
    ['it has an outage of its own', fenced(600), { ...online, trouble: { ovh2: NOW } }, 'stays open'],
    ['a disk is not named for two days', disk(2 * DAY), {}, 'no longer seen'],
    ['it is not named for less', disk(2 * DAY - 1), {}, 'stays open'],
  ])('%s', (_, open, world, alertState) => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...open };
    const passTime = () => notificationsDetector.passTime?.(memory, NOW, worldWith(world));
    expect([alertStateAfter(passTime()), passTime()]).toEqual([alertState, []]);
  });

  test('each end is that of its node or its disk', () => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...fenced(600), ...disk(2 * DAY) };
    expect(notificationsDetector.passTime?.(memory, NOW, worldWith(online))).toMatchObject([
      { kind: 'node-back', incident: 'node/ovh2', node: 'ovh2', startedAt: NOW - 600 },
      { kind: 'system-mail', incident: 'sda', facts: { disk: 'sda' }, text: expect.stringContaining('does not prove') },
    ]);
  });
});

test.each<[object, AlertState]>([
  [{ long: true, exit: 'OK', end: NOW - 5 }, 'resolved'],
  [{ long: true, exit: 'job errors' }, 'no longer seen'],
  [{ long: true }, 'no longer seen'],
  [{ exit: 'OK' }, 'stays open'],
])('a backup that hung has ended as %j', (task, alertState) => {
  const news = endHangingBackupAlert({ node: 'ovh1', start: NOW - DAY, ...task } as never, NOW);
  expect(alertStateAfter(news)).toBe(alertState);
  for (const { at } of news) expect(at).toBe('end' in task ? NOW - 5 : NOW);
  const text = expect.stringMatching(alertState === 'resolved' ? /ran for (23|24|1 d)/ : /did not succeed/);
  for (const end of news) expect(end).toMatchObject({ kind: 'backup-recent', severity: 'info', text });
});

test.each<[string[], string[], AlertState]>([
  [['vm/1', 'vm/2'], [], 'resolved'],
  [['vm/1'], ['vm/2'], 'no longer seen'],
  [['vm/1', 'ns/a/vm/2'], ['vm/2'], 'resolved'],
  [[], ['ns/a/vm/2', 'vm/2'], 'no longer seen'],
  [[], [], 'no longer seen'],
])('of damaged backups, %j have passed and %j are gone', (passed, gone, alertState) => {
  const run = { work: 'verify', server: 'pbs', datastore: 'store', facts: {} };
  expect(alertStateAfter([damageClearedNews({ incident: 'pbs/v', run, damage: { passed, gone } } as never, NOW)])).toBe(
    alertState,
  );
});

const idleNode = () => ({ queue: { roundSeconds: 0, lastEnd: 0 }, runner: undefined, at: NOW, world: worldWith() });

test.each<[string, object, AlertState]>([
  ['has run', {}, 'resolved'],
  ['is running', { pid: 1, last_sync: NOW - 120 }, 'stays open'],
  ['has only forgotten its failures', { last_sync: NOW - 120, last_try: NOW - 120 }, 'stays open'],
  ['is disabled', { disable: true }, 'no longer seen'],
  ['is being removed', { remove_job: 'full' }, 'no longer seen'],
])('a replication that failed %s', (_, more, alertState) => {
  const times = { last_sync: NOW - 60, last_try: NOW - 60, next_sync: NOW + 60, fail_count: 0 };
  const job = {
    row: { id: '103-0', guest: 103, source: 'ovh1', target: 'ovh2', ...times, ...more },
    open: { at: NOW - 900, lastSync: NOW - 120 },
  };
  const news = checkReplicationJob(job as never, idleNode());
  expect(alertStateAfter(news)).toBe(alertState);
  expect('open' in job).toBe(alertState === 'stays open');
  const text = expect.stringMatching(
    alertState === 'resolved' ? /works again\nA new copy was made/ : /is (disabled|being removed),/,
  );
  const end = { kind: 'replication-recovered', incident: 'replication/103-0', facts: { lastSync: NOW - 60 }, text };
  for (const one of news) expect(one).toMatchObject(end);
});

test('a replication that is disabled before it ever ran has no time of a last run', () => {
  const row = { id: '103-0', target: 'ovh2', last_sync: 0, fail_count: 0, disable: true };
  const [end] = checkReplicationJob({ row, open: { at: NOW } } as never, idleNode());
  expect(end?.facts).toEqual({ state: 'disabled' });
});

test.each<[true | undefined, AlertState]>([
  [undefined, 'resolved'],
  [true, 'no longer seen'],
])('questions had no answer; that one of them was dropped is %s', (isUnproven, alertState) => {
  const alert = { since: NOW - 900, isUnproven, questions: [{ source: 'api', topic: 'disks', node: 'ovh1' }] };
  const end = answeredAgainNews('unanswered/ovh1', alert as never, NOW, worldWith());
  expect([alertStateOf(end), end.kind]).toEqual([alertState, 'monitored-again']);
});

describe('a ZFS pool', () => {
  const POOL = 'ovh1/tank';
  const memoryWith = (damaged: number | undefined, health: string, told?: object) => ({
    ...{ labels: {}, roles: {}, unwell: { [POOL]: { health, scan: '', disks: [], told } } },
    damaged: damaged === undefined ? {} : { [POOL]: damaged },
  });

  // A count of 0 in the memory stands for errors that only a mail has reported.
  test.each<[number | undefined, string, number | 'mailed' | undefined, string | undefined]>([
    [4, 'ONLINE', 0, 'resolved'],
    [0, 'DEGRADED', 0, 'resolved'],
    [4, 'ONLINE', undefined, undefined],
    [4, 'ONLINE', 7, undefined],
    [4, 'ONLINE', 8, 'goes-on'],
    [4, 'SUSPENDED', 0, undefined],
    [0, 'SUSPENDED', 9, 'no longer seen'],
    [0, 'ONLINE', 'mailed', undefined],
    [0, 'ONLINE', 1, 'goes-on'],
    [undefined, 'ONLINE', 0, undefined],
    [undefined, 'ONLINE', 'mailed', 'opens'],
  ])('that had %s data errors, is %s and counts %s', (before, health, errors, outcome) => {
    const memory = memoryWith(before, health);
    const [news] = updateDamageAlert(memory as never, POOL, errors, NOW);
    expect(news?.phase === 'ends' ? alertStateOf(news) : news?.phase).toBe(outcome);
    if (before !== undefined) expect(POOL in memory.damaged).toBe(news?.phase !== 'ends');
    if (!news) return;
    const counted = typeof errors === 'number' && { dataErrors: errors };
    const facts = news.phase === 'ends' ? { pool: 'tank' } : { pool: 'tank', isDamaged: true, ...counted };
    expect([news.incident, news.node, news.facts]).toEqual(['zfs/ovh1/tank/data', 'ovh1', facts]);
    if (news.phase === 'ends') expect([news.kind, news.severity]).toEqual(['zfs-ok', 'info']);
    else expect(news.text).toContain('tank');
  });

  test.each([
    [4, {}, ['zfs/ovh1/tank', 'zfs/ovh1/tank/data']],
    [undefined, undefined, []],
  ])('that is gone ends what was posted about it, without proof: %#', (damaged, told, incidents) => {
    const news = endPoolAlertsUnseen(memoryWith(damaged, 'DEGRADED', told) as never, POOL, 'which is gone');
    expect(news.map((one) => [one.incident, alertStateOf(one)])).toEqual(
      incidents.map((key) => [key, 'no longer seen']),
    );
  });
});

describe('the Ceph alert of an earlier release', () => {
  const ceph = (keys: string[], more = {}) => ({ system: 'ceph', troubles: keys.map((key) => ({ key })), ...more });

  // biome-ignore format: this is a table
  test.each<[string, object[], true | undefined, AlertState, object]>([
    ['Ceph is healthy', [ceph([])], undefined, 'resolved', {}],
    ['Ceph is healthy, and nothing is unknown', [ceph([], { unknown: [] })], undefined, 'resolved', {}],
    ['Ceph does not answer', [ceph([], { unknown: ['silent'] })], undefined, 'stays open', { told: 'x' }],
    ['only other things are healthy', [ceph([], { part: 'external' }), ceph([], { system: 'vpn' })], undefined, 'stays open', { told: 'x' }],
    ['it is taken over under its key', [ceph(['ceph'], { unknown: ['silent'] })], undefined, 'stays open', {}],
    ['Ceph has a trouble with another key', [ceph(['ceph/data'])], undefined, 'stays open', { told: 'x', waits: true }],
    ['after that, one with its key', [ceph(['ceph'])], true, 'stays open', { told: 'x', waits: true }],
    ['after that, none', [ceph([])], true, 'resolved', {}],
  ])('%s', (_, systems, waits, alertState, remembered) => {
    const memory = { told: 'x', waits };
    const news = earlierCephIncidentDetector.readAnswer(memory, { at: NOW } as never, worldWith({ systems }));
    expect([alertStateAfter(news), memory]).toEqual([alertState, remembered]);
    for (const end of news) expect(end).toMatchObject({ kind: 'ceph-ok', incident: 'ceph' });
  });
});
