import { describe, expect, test } from 'vitest';
import { T0 } from '../../timeline.ts';
import { story } from './ha-stories.ts';

describe('a failover', () => {
  const { news, final } = story('a node loses power');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  const lost = final.find(({ kind }) => kind === 'node-lost')!;

  test('says since when, until when, and what was lost', () => {
    const lastAlive = T0 + 50 - 3;
    const lastSync = T0 - 200;
    expect(failover).toMatchObject({
      severity: 'critical',
      startedAt: lastAlive,
      endedAt: T0 + 190,
      dataLoss: { basis: 'replication job 103-0 -> ovh3', lastSync, lastAlive },
    });
    expect(failover.dataLoss?.seconds).toEqual([lastAlive - lastSync, lastAlive + 10 - lastSync]);
  });

  test('warns of what the return of the node erases', () => {
    expect(failover.facts?.rescue).toEqual([{ job: '103-0', returns: 'ovh2' }]);
    expect(lost.facts?.rescue).toEqual([
      { job: '103-0', returns: 'ovh2' },
      { job: '110-0', returns: 'ovh2' },
    ]);
    expect(lost.text).toContain('Next: do not start or reconnect ovh2');
  });

  test('lists guests that HA does not manage as still down', () => {
    expect(lost.facts?.stillDown).toEqual([{ vmid: 117, type: 'lxc', name: 'wiki' }]);
    expect(lost.text).toContain('These guests are not started elsewhere: 117 wiki');
  });

  test('is one incident from the first sign to the last', () => {
    expect(new Set(news.map(({ incident }) => incident))).toEqual(new Set(['node/ovh2']));
    expect(news[0]).toMatchObject({ kind: 'node-lost', severity: 'warning', phase: 'opens' });
    expect(news.filter(({ phase }) => phase === 'opens')).toHaveLength(1);
  });

  test('is first told within one poll of the first evidence', () => {
    expect(news[0]!.at).toBeLessThanOrEqual(T0 + 70);
  });
});

test('an ordered power-off is a warning, with its own loss window', () => {
  const { final } = story('a node is powered off in order');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.severity).toBe('warning');
  expect(failover.facts?.cause).toBe('node was shut down in order');
  expect(failover.dataLoss?.seconds?.[0]).toBeGreaterThan(200);
});

test('a failover without a replica says so and never a number', () => {
  const { final } = story('there is no replica where a guest is recovered');
  const failed = final.find(({ kind }) => kind === 'ha-failover-failed')!;
  expect(failed).toMatchObject({ severity: 'critical', to: 'ovh1', node: 'ovh3', facts: { tried: ['ovh1', 'ovh3'] } });
});

test('a guest that had not left a node in maintenance when that died is told with its loss', () => {
  const { news, final } = story('a node loses power before its maintenance has emptied it');
  const failover = final.find(({ kind }) => kind === 'ha-failover')!;
  expect(failover).toMatchObject({ severity: 'critical', facts: { rescue: [{ job: '110-0', returns: 'ovh2' }] } });
  expect(failover.dataLoss?.seconds).not.toBeNull();
  const lost = news.find(({ kind }) => kind === 'node-lost')!;
  expect(lost).toMatchObject({ severity: 'critical', startedAt: T0 + 107 });
  expect(lost.text).toContain('HA will start 110 metabase on another node');
  expect(lost.at).toBeLessThan(T0 + 240);
});

test('a failover that a person mended is told as done, with the time until then', () => {
  const { news, final } = story('a person mends a failover that failed');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover).toMatchObject({ incident: 'node/ovh2', startedAt: T0 + 47, endedAt: T0 + 560 });
  expect(news.filter(({ kind }) => kind === 'service-error')).toEqual([]);
});
