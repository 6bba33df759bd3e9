import { describe, expect, test } from 'vitest';
import { finalNews, replay } from '../../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../../src/core/alerts/news.ts';
import { cardTextAsString, cardTextParts } from '../../../../../src/core/text/card-text.ts';
import { incidentCard } from '../../../../../src/incidents/cards/card.ts';
import { failoverPicture } from '../../../../../src/incidents/failover/picture.ts';
import { describeDataLoss } from '../../../../../src/monitoring/detectors/ha/data-loss.ts';
import { cardContext, of } from '../../../incidents/failover/failover-samples.ts';
import { die, lose, recover, run } from '../../node-timelines.ts';
import { gist, T0, Timeline, told } from '../../timeline.ts';

/** The figures of an outage come from Proxmox's stamps and tasks. Times here are seconds after `T0`. */

/** With this interval a job does not run, as one whose target is out of reach. */
const NEVER = 2 * T0;

const cluster = () => new Timeline().guest(103, 'robotoff', 'ovh2', { target: 'ovh3' });

function task(line: Timeline, type: string, node: string, from: number, to: number, status = 'OK', id = '103') {
  line.tasks.push({
    type,
    node,
    id: type.endsWith('all') ? '' : id,
    user: 'root@pam',
    starttime: T0 + from,
    endtime: T0 + to,
    status,
  });
}

function fillTaskList(line: Timeline, node: string, from: number) {
  for (let at = from; at < from + 25; at += 1) task(line, 'vncproxy', node, at, at, 'OK', '999');
}

/** The bot sees nothing until then, and polls for a minute afterwards. */
function returnAt(line: Timeline, t: number): News[] {
  line.at = T0 + t;
  return told(line.until(t + 70).observations);
}

function failOver(line: Timeline, startsAt: number) {
  recover(line, 'ovh2', 'ovh3');
  line.jobs['103-0']!.every = NEVER;
  run(line, 'ovh3');
  task(line, 'vzstart', 'ovh3', startsAt, startsAt + 20);
}

const last = (news: News[], kind: string) => finalNews(news).findLast((one) => one.kind === kind)!;
const claimsOf = ({ title, lines }: News) =>
  [title, ...lines]
    .flatMap(cardTextParts)
    .flatMap((part) => (typeof part !== 'string' && 'claims' in part ? part.claims : []));

describe('while the bot watches', () => {
  test('a guest is down until its start task ends, and its node was fenced before that began', () => {
    const line = lose(cluster()).until(200);
    failOver(line, 175);
    const failover = last(told(line.until(300).observations), 'ha-failover');
    expect(failover).toMatchObject({ endedAt: T0 + 195, facts: { downtime: 148, fencedAt: T0 + 175 } });
    expect(failover.text).toContain('Lost up to 4 min 17 s of changes (5 min 27 s if its node was only cut off).');
    expect(claimsOf(failover)).toEqual([
      { kind: 'downtime', vmid: 103, seconds: 148, is: 'at-most' },
      { kind: 'loss', vmid: 103, atMost: 327, ifOff: 257 },
    ]);
  });

  test.each([
    ['ran on until its reset, and booted between two polls', 60, 102],
    ['answered only after it had booted', 130, 47],
  ])('a node without quorum that %s gives no later sign of life for its guests', (_, answersFrom, ranUntil) => {
    const line = cluster().until(60).node('ovh2', { quorate: false, state: 'unknown' });
    line.jobs['103-0']!.every = NEVER;
    for (let t = answersFrom; t < 240; t += 20) line.until(t).poll('ovh2');
    failOver(line.until(240), 215);
    expect(last(told(line.until(310).observations), 'ha-failover')).toMatchObject({
      dataLoss: { lastAlive: T0 + ranUntil, seconds: [247, 327] },
      facts: { downtime: 235 - ranUntil },
    });
  });

  test('a guest that a person has started elsewhere runs from the end of its task', () => {
    const line = cluster().guest(117, 'wiki', 'ovh2', { ha: false, target: 'ovh3' });
    lose(line).until(300).guests[117]!.node = 'ovh3';
    task(line, 'vzstart', 'ovh3', 275, 281, 'OK', '117');
    expect(last(told(line.until(400).observations), 'node-lost').facts?.recovered).toMatchObject([{ upAt: T0 + 281 }]);
  });

  test.each([
    ['lacked its disks', 'ovh4', 'ovh3', 'ovh2'],
    ['was still starting it', 'ovh3', 'ovh4', 'ovh3'],
  ])('a guest is down since the first failure if a second node fails that %s', (_, second, third, from) => {
    const line = new Timeline(['ovh1', 'ovh2', 'ovh3', 'ovh4', 'ovh5']).guest(103, 'robotoff', 'ovh2', {
      target: 'ovh3',
    });
    recover(lose(line).until(180), 'ovh2', second);
    if (second === 'ovh4')
      task(line, 'vzstart', second, 180, 181, "cannot open 'rpool/subvol-103-disk-0': dataset does not exist");
    die(line.until(250), second);
    recover(line.until(380), second, third);
    run(line, third);
    const failover = told(line.until(400).observations).findLast(({ kind }) => kind === 'ha-failover');
    expect(failover).toMatchObject({ from, to: third, facts: { downtime: 333 } });
  });

  test('a replication from a node on which the guest never ran does not make its replica newer', () => {
    const line = lose(cluster()).until(180);
    recover(line, 'ovh2', 'ovh1');
    line.jobs['103-0']!.source = 'ovh1';
    line.until(300).service('ct:103', { node: 'ovh3', state: 'started' });
    expect(last(told(line.until(320).observations), 'ha-failover').dataLoss?.seconds).toEqual([247, 257]);
  });

  test('a loss of hours is rounded up', () => {
    expect(cardTextAsString(describeDataLoss(103, { basis: 'job', seconds: [0, 3601] }))).toBe(
      'lost up to 1 h 1 min of changes',
    );
  });
});

describe('after the bot was away for two hours', () => {
  function diedAt(t: number): Timeline {
    const line = cluster().until(60);
    die(line, 'ovh2');
    return line.node('ovh2', { stamp: T0 + t });
  }

  test('no news counts from the memory of the bot or until its return', () => {
    const line = diedAt(140);
    failOver(line, 265);
    const news = returnAt(line, 7200);
    expect(failoverPicture(of(...news), 'UTC')?.alt).toMatch(/last copy [\d:]+ or newer/);
    expect(new Set(news.map(({ startedAt }) => startedAt))).toEqual(new Set([T0 + 140]));
    expect(news.filter(({ kind }) => kind === 'ha-failover')).toMatchObject([
      { facts: { downtime: 145, fencedAt: T0 + 265 }, dataLoss: { seconds: [0, 350], orNewer: true } },
    ]);
  });

  test('a first poll that is slow still waits for its tasks', () => {
    const line = diedAt(140);
    failOver(line, 265);
    line.at = T0 + 7160;
    line.see('ovh1', '/cluster/status', 200, line.status('ovh1'));
    line.at = T0 + 7200;
    const slow = line
      .until(7210)
      .observations.filter(({ at, endpoint }) => at < T0 + 7200 || endpoint !== '/cluster/status');
    expect(last(told(slow), 'node-lost').facts?.fencedAt).toBe(T0 + 265);
  });

  test('the loss is unknown if the node replicated unseen for long', () => {
    const line = diedAt(3000);
    failOver(line, 3125);
    const { dataLoss, facts } = last(returnAt(line, 7200), 'ha-failover');
    expect([dataLoss?.seconds, dataLoss?.lastSync, facts?.downtime]).toEqual([null, undefined, 145]);
  });

  test('a failover is told although its guest is home again, and its alert stays open for a while', () => {
    const line = cluster().until(60);
    task(line, 'vzstart', 'ovh3', 180, 190);
    task(line, 'startall', 'ovh2', 400, 407);
    task(line, 'vzmigrate', 'ovh3', 430, 450);
    task(line, 'vzstart', 'ovh2', 460, 465);
    const news = returnAt(line, 7200);
    expect(gist(news)).toEqual(['ha-failback 103 ovh3→ovh2', 'ha-failover 103 ovh2→ovh3', 'node-back ovh2']);
    expect(last(news, 'ha-failover')).toMatchObject({ dataLoss: { seconds: null }, facts: { downtime: 143 } });
    expect(incidentCard(of(...news), cardContext).title).toBe('Failover from ovh2: 103 robotoff runs on ovh2 again');
    expect(last(news, 'node-back')).toMatchObject({ phase: 'goes-on', text: 'ovh2 is back, after at most 6 min' });
    expect(returnAt(line, 8400).slice(news.length)).toMatchObject([
      { phase: 'ends', text: 'ovh2 is back, after at most 6 min' },
    ]);
  });

  test('a node that was seen to fail is back since its boot', () => {
    const line = lose(cluster()).until(130);
    failOver(line, 175);
    task(line.node('ovh2', { up: true, state: 'online' }), 'startall', 'ovh2', 400, 407);
    const news = returnAt(line, 7200);
    expect(last(news, 'ha-failover').facts?.downtime).toBe(148);
    expect(last(news, 'node-back').text).toBe('ovh2 is back, after at most 6 min');
  });

  test.each([
    ['succeeded', 'OK', 'planned-migration'],
    ['died with the node', 'unexpected status', 'ha-failover'],
  ])('a migration that %s decides why a guest has left a node that is off now', (_, status, kind) => {
    const line = diedAt(status === 'OK' ? 500 : 110);
    task(line, 'vzmigrate', 'ovh2', 100, 230, status);
    failOver(line, 235);
    expect(gist(returnAt(line, 7200))).toEqual([`${kind} 103 ovh2→ovh3`, 'node-lost ovh2'].sort());
  });

  test('a live migration that failed is no move', () => {
    const line = new Timeline().guest(103, 'win', 'ovh2', { vm: true }).until(60);
    task(line, 'qmigrate', 'ovh2', 100, 400, 'migration problems');
    task(line, 'qmstart', 'ovh3', 300, 302);
    expect(returnAt(line, 7200)).toEqual([]);
  });

  test('a move whose migration may have left the list is neither a failover nor lossless', () => {
    const line = cluster().until(60).service('ct:103', { node: 'ovh3' });
    task(line, 'vzstart', 'ovh3', 180, 190);
    fillTaskList(line, 'ovh2', 500);
    expect(returnAt(line, 7200)).toMatchObject([{ kind: 'planned-migration', dataLoss: { seconds: null } }]);
  });

  test('a shutdown is told as one, and its guest was down since it was stopped', () => {
    const line = diedAt(150).node('ovh2', { mode: 'shutdown' });
    task(line, 'vzshutdown', 'ovh2', 90, 95);
    failOver(line, 220);
    const news = returnAt(line, 7200);
    expect(gist(news)).toEqual(['ha-failover 103 ovh2→ovh3', 'node-shutdown ovh2']);
    expect(last(news, 'ha-failover').facts?.downtime).toBe(150);
  });

  test('a failover is told with a bound if the tasks do not come', () => {
    const line = diedAt(140);
    failOver(line, 265);
    returnAt(line, 7200);
    const news = told(line.observations.filter(({ at, endpoint }) => at === T0 || endpoint !== '/cluster/tasks'));
    expect(last(news, 'ha-failover').text).toContain('was down at most 1 h 59 min');
  });
});

test('a bot that boots with its node while HA fences that counts the downtime from before the crash', () => {
  const line = cluster().until(60).node('ovh2', { state: 'fence' }).service('ct:103', { crm: 'fence', state: 'fence' });
  returnAt(line, 120);
  failOver(line, 170);
  const news = told(line.node('ovh2', { state: 'online' }).until(300).observations);
  expect(last(news, 'ha-failover')).toMatchObject({ startedAt: T0 + 47, facts: { downtime: 143 } });
});

const replayed = (observations: readonly Observation[]) =>
  replay({ cluster: 'off', zone: 'UTC', polled: true, observations });

describe('a node that has booted unseen', () => {
  const OWN_TASKS = '/nodes/ovh3/tasks?typefilter=stopall&source=all&limit=10';
  const CRASHED = ['Node CRASHED: ovh3 went down without a shutdown, and restarted'];
  interface Boot {
    readonly stoppedAt?: number;
    readonly botReturnsAt?: number;
    readonly upSince?: number;
    /** The cluster's list has lost the boot, and the node answers with this status. */
    readonly ownAnswer?: number;
  }

  test.each<[string, Boot, string[]]>([
    ['crashed if no shutdown came before', {}, CRASHED],
    ['is no alert after a shutdown', { stoppedAt: 70 }, []],
    ['crashed if the shutdown was that of its last reboot', { stoppedAt: -200, upSince: -100 }, CRASHED],
    ['crashed also if that was hours ago, and its uptime has grown', { botReturnsAt: 7200, upSince: -600 }, CRASHED],
    ['crashed if its own list has no shutdown', { ownAnswer: 200 }, CRASHED],
    ['is no alert if only its own list has the shutdown', { ownAnswer: 200, stoppedAt: 70 }, []],
    ['has an unknown cause if it does not answer', { ownAnswer: 595 }, ['Node RESTARTED: ovh3, for an unknown reason']],
  ])('%s', (_, { stoppedAt, botReturnsAt = 240, upSince = -90_000, ownAnswer }, titles) => {
    const line = cluster().until(60);
    const listUptime = (since: number) =>
      line.see('ovh1', '/cluster/resources', 200, [
        { type: 'node', node: 'ovh3', status: 'online', uptime: line.at - T0 - since },
      ]);
    listUptime(upSince);
    if (stoppedAt) task(line, 'stopall', 'ovh3', stoppedAt, stoppedAt + 5);
    const shutdowns = ownAnswer ? line.tasks.splice(0) : [];
    if (ownAnswer) fillTaskList(line, 'ovh3', 210);
    else task(line, 'startall', 'ovh3', 200, 205);
    returnAt(line, botReturnsAt);
    listUptime(180);
    if (ownAnswer) line.see('ovh1', OWN_TASKS, ownAnswer, shutdowns);
    const news = replayed(line.until(botReturnsAt + 180).observations);
    expect(news.filter(({ kind }) => kind === 'node-crashed').map(({ title }) => title)).toEqual(titles);
  });
});

test('a node that was seen to fail gets no second alert, although it returns with its old uptime at first', () => {
  const line = cluster();
  const listAt = (t: number, status: string, uptime: number) =>
    line.until(t).see('ovh1', '/cluster/resources', 200, [{ type: 'node', node: 'ovh3', status, uptime }]);
  listAt(40, 'online', 9000);
  die(line.until(60), 'ovh3');
  listAt(120, 'offline', 9010);
  task(line.until(240).node('ovh3', { up: true, state: 'online' }), 'startall', 'ovh3', 270, 275);
  listAt(250, 'online', 9010);
  listAt(260, 'online', 9010);
  listAt(280, 'online', 45);
  expect(gist(replayed(line.until(400).observations)).filter((one) => one.startsWith('node-'))).toEqual([
    'node-back ovh3',
    'node-lost ovh3',
  ]);
});

test.each([
  ['has not crashed when its fresh uptime follows the old one', 330, 0],
  ['has crashed if it boots once more', 420, 1],
])('a node that returns from an outage soon after a boot %s', (_, freshAt, crashes) => {
  const line = cluster();
  const listAt = (t: number, status: string, uptime: number) =>
    line.until(t).see('ovh1', '/cluster/resources', 200, [{ type: 'node', node: 'ovh3', status, uptime }]);
  listAt(40, 'online', 100);
  die(line.until(60), 'ovh3');
  listAt(120, 'offline', 110);
  task(line.until(300).node('ovh3', { up: true, state: 'online' }), 'startall', 'ovh3', 300, 305);
  listAt(320, 'online', 110);
  listAt(freshAt, 'online', 40);
  line.see('ovh1', '/nodes/ovh3/tasks?typefilter=stopall&source=all&limit=10', 200, []);
  expect(replayed(line.until(500).observations).filter(({ kind }) => kind === 'node-crashed')).toHaveLength(crashes);
});

describe('a node that has left the cluster, and that HA still lists,', () => {
  function removedAt(line: Timeline, t: number): News[] {
    die(line, 'ovh3');
    const observations = line
      .until(t)
      .node('ovh3', { state: 'gone' })
      .until(t + 240)
      .observations.map((one) => {
        if (one.endpoint !== '/cluster/status' || one.at < T0 + t) return one;
        return { ...one, data: (one.data as { name: string }[]).filter(({ name }) => name !== 'ovh3') };
      });
    return replayed(observations).filter(({ phase }) => phase !== 'goes-on');
  }

  test('is not reported again', () => {
    const news = removedAt(cluster().until(60), 180).filter(({ incident }) => incident === 'node/ovh3');
    expect(news).toMatchObject([{ phase: 'opens' }, { phase: 'ends', facts: { removed: true } }]);
  });

  test('takes the alert about its second copy of a guest along', () => {
    const line = cluster();
    for (const t of [20, 60]) line.until(t).see('ovh1', '/nodes/ovh3/netstat', 200, [{ vmid: '103', dev: 'net0' }]);
    const news = removedAt(line, 180).filter(({ incident }) => incident === 'twice/ovh3');
    expect(news).toMatchObject([{ phase: 'opens' }, { phase: 'ends', unseen: true }]);
  });
});
