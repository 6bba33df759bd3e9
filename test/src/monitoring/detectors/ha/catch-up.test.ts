import { describe, expect, test } from 'vitest';
import { incidentCard } from '../../../../../src/incidents/cards/card.ts';
import { nodeUpSince } from '../../../../../src/incidents/failover/alert-copies.ts';
import { failoverPicture } from '../../../../../src/incidents/failover/picture.ts';
import { cardContext, of } from '../../../incidents/failover/failover-samples.ts';
import { die, three } from '../../node-timelines.ts';
import { gist, T0, Timeline, told } from '../../timeline.ts';
import { cluster, failOver, fillTaskList, lastOf, lastOfKind, newsOf, returnAt, task } from './ha-timelines.ts';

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
    expect(lastOfKind(told(slow), 'node-lost').facts?.fencedAt).toBe(T0 + 265);
  });

  test('the data loss of a missed outage is unknown if the node replicated unseen for long', () => {
    const line = diedAt(3000);
    failOver(line, 3125);
    const { dataLoss, facts } = lastOfKind(returnAt(line, 7200), 'ha-failover');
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
    expect(lastOfKind(news, 'ha-failover')).toMatchObject({ dataLoss: { seconds: null }, facts: { downtime: 143 } });
    expect(incidentCard(of(...news), cardContext).title).toBe('Failover from ovh2: 103 robotoff runs on ovh2 again');
    expect(lastOfKind(news, 'node-back')).toMatchObject({
      phase: 'goes-on',
      text: 'ovh2 is back, after at most 6 min',
    });
    expect(returnAt(line, 8400).slice(news.length)).toMatchObject([
      { phase: 'ends', text: 'ovh2 is back, after at most 6 min' },
    ]);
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
    expect(lastOfKind(news, 'ha-failover').facts?.downtime).toBe(150);
  });

  test('a failover is told with a bound if the tasks do not come', () => {
    const line = diedAt(140);
    failOver(line, 265);
    returnAt(line, 7200);
    const news = told(line.observations.filter(({ at, endpoint }) => at === T0 || endpoint !== '/cluster/tasks'));
    expect(lastOfKind(news, 'ha-failover').text).toContain('was down at most 1 h 59 min');
  });
});

test('a failover that is found only when its node is up again says so, and ends by itself', () => {
  const line = three().until(60);
  const start = line.at - 60;
  line.at = start + 900;
  line.service('ct:103', { node: 'ovh3' });
  line.task('vzstart', 'ovh3', 103, 'root@pam', 'OK', start + 400);
  const ofNode = () => newsOf(line).filter(({ incident }) => incident === 'node/ovh2');
  line.until(1000);
  expect(ofNode().map(({ kind, phase }) => `${kind} ${phase}`)).toEqual([
    'ha-failover goes-on',
    'node-back goes-on',
    'replication-followup-of-failover note',
  ]);
  expect(nodeUpSince({ news: ofNode() })).toBeDefined();
  expect(lastOf(line.until(1600), 'node/ovh2')).toMatchObject({
    phase: 'ends',
    text: expect.stringMatching(/at most/),
  });
});
