import { expect, test } from 'vitest';
import type { Observation } from '../../../../../src/core/alerts/news.ts';
import { incidentCard } from '../../../../../src/incidents/cards/card.ts';
import { cardContext, of } from '../../../incidents/failover/failover-samples.ts';
import { die, recover, run } from '../../node-timelines.ts';
import { gist, T0, Timeline, told } from '../../timeline.ts';
import { inError, lastOf, task } from './ha-timelines.ts';

/** ovh2 fails, HA gives 103 up on ovh1, which lacks its disks, and a person restores it on ovh3. */

const IGNORED = { crm: undefined, state: 'ignored', request: 'ignored' };

/** The bot polls until then, or sees nothing. */
type Wait = (line: Timeline, until: number) => void;
const polls: Wait = (line, until) => line.until(until);
const isAway: Wait = (line, until) => Object.assign(line, { at: T0 + until });

function givenUp(wait: Wait = polls): Timeline {
  const line = new Timeline().guest(103, 'shop', 'ovh2').until(60);
  die(line, 'ovh2');
  wait(line, 180);
  recover(line, 'ovh2', 'ovh1');
  line.guests[103]!.status = 'stopped';
  task(line, 'vzstart', 'ovh1', 180, 181, 'startup for container 103 failed');
  wait(line, 200);
  wait(inError(line), 360);
  return line;
}

function restored(line: Timeline, wait: Wait, start = 'OK', node = 'ovh3'): Timeline {
  wait(line.service('ct:103', IGNORED), 390);
  line.services['ct:103']!.node = '---';
  wait(line, 420);
  task(line, 'vzrestore', node, 420, 480);
  wait(line.service('ct:103', { node }), 490);
  task(line, 'vzstart', node, 490, 495, start);
  if (start === 'OK') line.guests[103]!.status = 'running';
  wait(line, 600);
  return line;
}

const withNodeBack = (line: Timeline) => line.node('ovh2', { up: true, state: 'online' }).until(1500);
const cardOf = ({ observations }: Timeline) => incidentCard(of(...told(observations)), cardContext);
const failoversIn = ({ observations }: Timeline) => gist(told(observations)).filter((one) => /^ha-failover/.test(one));

test.each([
  ['saw everything', polls, polls, 'ovh3'],
  ['saw everything, on the node where HA gave up', polls, polls, 'ovh1'],
  ['missed the restore', polls, isAway, 'ovh3'],
  ['missed the failover too', isAway, isAway, 'ovh3'],
])('a restore ends a failed failover, and is no second one, if the bot %s', (_, before, during, node) => {
  const line = restored(givenUp(before), during, 'OK', node).until(720);
  expect(failoversIn(line)).toEqual([`ha-failover 103 ovh2→${node}`]);
  expect(cardOf(line).title).toBe(`Failover from ovh2: 103 shop runs on ${node}`);
  expect(cardOf(withNodeBack(line)).title).toBe('Resolved: ovh2 is back after its failover');
});

test('a restore that is found only when the node is back ends the failed failover too', () => {
  const line = withNodeBack(restored(givenUp(), isAway));
  const isList = ({ endpoint }: Observation) => Number(endpoint === '/cluster/resources');
  line.observations.sort((a, b) => a.at - b.at || isList(a) - isList(b));
  expect(cardOf(line).title).toBe('Resolved: ovh2 is back after its failover');
});

test('a restore that is listed among the tasks first is followed to its node', () => {
  const line = givenUp().service('ct:103', IGNORED);
  task(line, 'vzrestore', 'ovh3', 360, 480);
  line.until(480).service('ct:103', { node: 'ovh3' }).guests[103]!.status = 'running';
  task(line, 'vzstart', 'ovh3', 480, 485);
  expect(cardOf(line.until(600)).title).toBe('Failover from ovh2: 103 shop runs on ovh3');
});

test('a restored guest that does not start is down, and its alert ends without proof', () => {
  const line = restored(givenUp(), polls, 'startup for container 103 failed').until(720);
  expect(cardOf(line).title).toBe('Failover from ovh2: 103 shop DOWN');
  expect(lastOf(withNodeBack(line), 'node/ovh2')).toMatchObject({ phase: 'ends', unseen: true });
});

test.each([
  ['watches', polls],
  ['is away', isAway],
])('a guest that HA ignores has no failover if it is restored while the bot %s', (_, wait) => {
  const line = new Timeline().guest(103, 'shop', 'ovh2').service('ct:103', IGNORED).until(60);
  die(line, 'ovh2');
  restored(line.until(360), wait).until(720);
  expect(failoversIn(line)).toEqual([]);
  expect(cardOf(line).title).toContain('started elsewhere: 103 shop on ovh3');
});

test('the restore in one outage does not end the failover of the next', () => {
  const line = restored(givenUp(), polls).until(720);
  line.service('ct:103', { crm: 'started', state: 'started', request: 'started' }).until(1200);
  die(line, 'ovh3');
  recover(line.until(1320), 'ovh3', 'ovh1');
  expect(lastOf(inError(line.until(1340)).until(1400), 'node/ovh3')?.kind).toBe('ha-failover-failed');
});

test.each([
  ['a person has moved it on', false, ['ha-failover 103 ovh2→ovh3']],
  ['its new node has failed and booted', true, ['ha-failover 103 ovh1→ovh3', 'ha-failover-failed 103 ovh2→ovh1']],
])('a guest that HA gave up runs elsewhere after a pause, because %s', (_, hasBooted, failovers) => {
  const line = givenUp();
  isAway(line, 1200);
  task(line, 'vzstart', 'ovh3', 700, 705);
  if (hasBooted) task(line, 'startall', 'ovh1', 800, 805);
  run(line.service('ct:103', { node: 'ovh3' }), 'ovh3');
  expect(failoversIn(line.until(1300))).toEqual(failovers);
});

test.each([
  ['is recovered if it was only started there', false, true],
  ['is not, if its returned node has migrated it', true, false],
])('a guest without HA that is elsewhere after a pause %s', (_, hasMigrated, isRecovered) => {
  const line = new Timeline().guest(103, 'shop', 'ovh2');
  line.guests[104] = { name: 'wiki', node: 'ovh2', status: 'running', type: 'lxc' };
  die(line.until(60), 'ovh2');
  isAway(line.until(150), 900);
  task(line, 'vzrestore', 'ovh3', 420, 480);
  const ofWiki = { id: '104', user: 'root@pam', status: 'OK' };
  if (hasMigrated)
    line.tasks.push({ ...ofWiki, node: 'ovh2', type: 'vzmigrate', starttime: T0 + 700, endtime: T0 + 730 });
  line.tasks.push({ ...ofWiki, node: 'ovh1', type: 'vzstart', starttime: T0 + 725, endtime: T0 + 728 });
  line.guests[104].node = 'ovh1';
  const moves = JSON.stringify(told(withNodeBack(line).observations));
  expect(/"vmid":104[^{}]*"to":"ovh1"/.test(moves)).toBe(isRecovered);
});
