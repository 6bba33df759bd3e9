import { describe, expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import { staysOffInMaintenance, three } from '../../node-timelines.ts';
import { gist, T0, told } from '../../timeline.ts';
import { story } from '../ha/ha-stories.ts';

test('a node in maintenance that is not back 15 minutes after its reboot is lost, but not one that was shut down', () => {
  const ofNode = (mode: 'restart' | 'shutdown') =>
    told(staysOffInMaintenance(mode).observations).filter(({ incident }) => incident === 'node/ovh2');
  const news = ofNode('restart');
  const lost = news.find(({ kind }) => kind === 'node-lost');
  expect(lost).toMatchObject({ severity: 'critical', facts: { cause: 'did not come back from its reboot' } });
  expect(lost?.text).not.toContain('HA will start');
  expect(news.slice(-2).map(({ kind }) => kind)).toEqual(['node-back', 'node-maintenance']);
  expect(new Set(ofNode('shutdown').map(({ kind }) => kind))).toEqual(new Set(['node-maintenance']));
});

test('a node that is there again while HA fences it is one trouble, with the loss and downtime of its death', () => {
  const { news, final } = story('a lost node is there again while HA still fences it');
  expect(new Set(news.map(({ incident }) => incident))).toEqual(new Set(['node/ovh2', 'guest/103/disk-in-doubt']));
  expect(news.filter(({ kind }) => kind === 'node-back')).toHaveLength(1);
  expect(news.at(-1)).toMatchObject({ kind: 'node-back', startedAt: T0 + 47 });
  const loss = { 103: [0, 0], 110: [247, 257] };
  for (const [vmid, seconds] of Object.entries(loss))
    expect(final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === Number(vmid))).toMatchObject({
      startedAt: T0 + 47,
      endedAt: T0 + 200,
      dataLoss: { lastAlive: T0 + 47, seconds },
    });
  const returned = news.filter(({ kind, text }) => kind === 'node-lost' && text.includes('is back'));
  for (const { text } of returned) expect(text).not.toMatch(/do not start or reconnect ovh2/i);
  expect(returned.at(-1)!.text).toContain('Next: if you need the lost changes, keep them now');
});

test('another death of a node is another incident, also when a guest of the last one was given up', () => {
  const { news } = story('a node dies again after a guest of it was given up');
  const ends = news.filter(({ incident }) => incident === 'node/ovh2').map(({ kind, phase }) => `${kind} ${phase}`);
  expect(ends.filter((one) => /opens|ends/.test(one))).toEqual([
    'node-lost opens',
    'node-back ends',
    'node-lost opens',
  ]);
});

test('a node and its guests died at the same time, also when others missed it before its last stamp was read', () => {
  const line = three().until(90);
  line.node('ovh2', { up: false, state: 'unknown', stamp: T0 + 87 }).until(180);
  for (const sid of line.on('ovh2')) line.service(sid, { node: 'ovh3', crm: 'started', state: 'starting' });
  const final = finalNews(told(line.until(240).observations));
  expect(final.map(({ kind, startedAt }) => [kind, startedAt! - T0])).toEqual([
    ['node-lost', 87],
    ['ha-failover', 87],
    ['ha-failover', 87],
  ]);
});

describe('a client that looks once a minute', () => {
  const slow = () => Object.assign(three(), { every: 60 }).until(60);

  test('does not call a node lost that was away for less', () => {
    const line = slow()
      .node('ovh2', { up: false, state: 'unknown', stamp: T0 + 30 })
      .until(120);
    const news = told(line.node('ovh2', { up: true, state: 'online' }).until(240).observations);
    expect(gist(news)).toEqual(['node-unreachable-brief ovh2']);
    expect(news.map(({ severity }) => severity)).not.toContain('critical');
  });

  test('reads the last stamp of a node after its death, and counts from that', () => {
    const line = slow()
      .node('ovh2', { up: false, state: 'unknown', stamp: T0 + 30 })
      .until(180);
    for (const sid of line.on('ovh2')) line.service(sid, { node: 'ovh3', crm: 'started', state: 'started' });
    const final = finalNews(told(line.until(300).observations));
    expect(final.map(({ kind, startedAt }) => `${kind} ${startedAt! - T0}`)).toEqual([
      'node-lost 30',
      'ha-failover 30',
      'ha-failover 30',
    ]);
  });
});
