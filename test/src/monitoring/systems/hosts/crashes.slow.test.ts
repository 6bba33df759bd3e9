import { describe, expect, test } from 'vitest';
import { cluster, fillTaskList, replayed, returnAt, task } from '../../detectors/ha/ha-timelines.ts';
import { die } from '../../node-timelines.ts';
import { gist, T0 } from '../../timeline.ts';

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
    for (const { offers } of news.filter(({ kind }) => kind === 'node-crashed'))
      expect(offers).toMatchObject([{ command: 'node log', options: { node: 'ovh3', crash: 'yes' } }]);
  });
});

test.each<[string, [type: string, from: number, to: number, status?: string, id?: string][], number]>([
  ['HA has moved a guest until then', [['vzmigrate', 90, 500]], 0],
  ['HA has stopped a guest until then', [['vzshutdown', 90, 500]], 0],
  [
    'HA has moved a guest at the second try',
    [
      ['vzmigrate', 90, 400, 'migration aborted'],
      ['vzmigrate', 420, 500],
    ],
    0,
  ],
  ['nothing has happened since', [], 1],
  ['the move was cut off', [['vzmigrate', 90, 500, 'unexpected status']], 1],
  ['a move began much later', [['vzmigrate', 400, 500]], 1],
  ['somebody has moved a guest without HA', [['vzmigrate', 90, 500, 'OK', '999']], 1],
])('a node boots unseen seven minutes after its stopall, and %s', (_, tasks, crashes) => {
  const line = cluster().until(60);
  const listUptime = (since: number) =>
    line.see('ovh1', '/cluster/resources', 200, [
      { type: 'node', node: 'ovh3', status: 'online', uptime: line.at - T0 - since },
    ]);
  task(line, 'stopall', 'ovh3', 50, 60);
  line.until(500);
  for (const [type, from, to, status, id] of tasks) task(line, type, 'ovh3', from, to, status, id);
  line.until(550);
  listUptime(-90_000);
  // The cluster's list has lost the whole shutdown when the node is back.
  const [stopall] = line.tasks.splice(0);
  fillTaskList(line, 'ovh3', 660);
  returnAt(line, 700);
  listUptime(640);
  line.see('ovh1', '/nodes/ovh3/tasks?typefilter=stopall&source=all&limit=10', 200, [stopall]);
  expect(replayed(line.until(900).observations).filter(({ kind }) => kind === 'node-crashed')).toHaveLength(crashes);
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
