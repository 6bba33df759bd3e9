import { expect, test } from 'vitest';
import type { News } from '../../../../../src/core/alerts/news.ts';
import { cardTextParts } from '../../../../../src/core/text/card-text.ts';
import { die, lose, recover, run } from '../../node-timelines.ts';
import { T0, Timeline, told } from '../../timeline.ts';
import { cluster, failOver, lastOfKind, returnAt, task } from './ha-timelines.ts';

const claimsOf = ({ title, lines }: News) =>
  [title, ...lines]
    .flatMap(cardTextParts)
    .flatMap((part) => (typeof part !== 'string' && 'claims' in part ? part.claims : []));

test('a guest is down until its start task ends, and its node was fenced before that began', () => {
  const line = lose(cluster()).until(200);
  failOver(line, 175);
  const failover = lastOfKind(told(line.until(300).observations), 'ha-failover');
  expect(failover).toMatchObject({ endedAt: T0 + 195, facts: { downtime: 148, fencedAt: T0 + 175 } });
  expect(failover.text).toContain('Lost up to 5 min 27 s of changes.');
  expect(claimsOf(failover)).toEqual([
    { kind: 'downtime', vmid: 103, seconds: 148, is: 'at-most' },
    { kind: 'loss', vmid: 103, atMost: 327, ifOff: 257 },
  ]);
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

test('a bot that boots with its node while HA fences that counts the downtime from before the crash', () => {
  const line = cluster().until(60).node('ovh2', { state: 'fence' }).service('ct:103', { crm: 'fence', state: 'fence' });
  returnAt(line, 120);
  failOver(line, 170);
  const news = told(line.node('ovh2', { state: 'online' }).until(300).observations);
  expect(lastOfKind(news, 'ha-failover')).toMatchObject({ startedAt: T0 + 47, facts: { downtime: 143 } });
});
