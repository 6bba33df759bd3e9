import { describe, expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../../src/core/alerts/news.ts';
import type { DetectorMemory } from '../../../../../src/monitoring/detectors/index.ts';
import { powerLoss, staysOffInMaintenance, three } from '../../node-timelines.ts';
import { gist, T0, told } from '../../timeline.ts';
import { stories } from './ha-stories.ts';

/** Told apart: what happened to a node and its guests. */

function story(title: string): { news: News[]; final: News[]; observations: readonly Observation[] } {
  const found = stories.find((one) => one.title === title);
  if (!found) throw new Error(`no story: ${title}`);
  const { observations } = found.timeline;
  const news = told(observations);
  return { news, final: finalNews(news), observations };
}

describe.each(stories)('$title', ({ timeline: { observations }, truth }) => {
  const expected = [...truth].sort();

  test('is told as what it is, and nothing else', () => {
    expect(gist(told(observations))).toEqual(expected);
  });

  test('is told the same when the bot restarts at any moment', () => {
    const kept = (memory: DetectorMemory): DetectorMemory => JSON.parse(JSON.stringify(memory));
    expect(told(observations, kept)).toEqual(told(observations));
  });

  test('is told the same whatever the order of the rows', () => {
    const turned = observations.map((one) => (Array.isArray(one.data) ? { ...one, data: one.data.toReversed() } : one));
    expect(told(turned)).toEqual(told(observations));
  });

  test('is told the same when numbers come as text', () => {
    const asText = JSON.parse(JSON.stringify(observations.map(({ data }) => data ?? null)), (_, value) =>
      typeof value === 'number' ? String(value) : value,
    ) as unknown[];
    const turned = observations.map((one, i) => (one.data === undefined ? one : { ...one, data: asText[i] }));
    expect(told(turned)).toEqual(told(observations));
  });

  test('keeps its kinds when only every second poll is seen', () => {
    for (const kept of [0, 1]) {
      const thinned = observations.filter(({ at }) => ((at - T0) / 10) % 2 === kept);
      expect(gist(told(thinned))).toEqual(expected);
    }
  });

  test('says nothing twice', () => {
    const lines = told(observations).map((one) => JSON.stringify({ ...one, at: 0 }));
    expect(new Set(lines).size).toBe(lines.length);
  });
});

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

describe('a replication that was due between the last look at it and the death of its node', () => {
  const line = three();
  line.jobs['103-0']!.lastSync = T0 - 260;
  const { observations } = powerLoss(line);
  /** As the job's row tells it at the last look. */
  const lossOf = (row: object) => {
    const seen = observations.map((one) =>
      one.endpoint === '/nodes/ovh2/replication' && Array.isArray(one.data)
        ? { ...one, data: one.data.map((job) => ({ ...job, ...row })) }
        : one,
    );
    const moved = finalNews(told(seen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
    return { ...moved.dataLoss, text: moved.text };
  };

  test.each([
    ['was due', {}],
    ['ran already', { pid: 4711, last_try: T0 - 5, next_sync: T0 + 300 }],
  ])('may have saved what the known replica lacks: it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, orNewer: true, seconds: [0, 317] });
    expect(lossOf(row).text).toContain('Lost up to 5 min 17 s of changes');
  });

  test.each([
    ['is disabled', { disable: 1 }],
    ['waits for its target', { fail_count: 2, last_try: T0 - 5, next_sync: 0 }],
    ['is being removed', { remove_job: 'full', next_sync: 1 }],
    ['was due only later', { next_sync: T0 + 100 }],
  ])('saved nothing when it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, seconds: [307, 317] });
    expect(lossOf(row)).not.toHaveProperty('orNewer');
  });
});

test('a cut-off guest wrote until the watchdog reset its node', () => {
  const { final } = story('the HA master is cut off, and asked as well');
  const failover = final.find(({ kind }) => kind === 'ha-failover')!;
  expect(failover.facts?.cause).toBe('network partition, node reset by its watchdog');
  const [low, high] = failover.dataLoss!.seconds!;
  expect(high - low).toBe(80);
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

test('a node that is there again while HA fences it is one trouble, with the loss and downtime of its death', () => {
  const { news, final } = story('a lost node is there again while HA still fences it');
  expect(new Set(news.map(({ incident }) => incident))).toEqual(new Set(['node/ovh2']));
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
  for (const { text } of returned) expect(text).not.toContain('do not start or reconnect ovh2');
  expect(returned.at(-1)!.text).toContain('Next: if you need the lost changes, keep them now');
});

test('a replica that such a node may have brought up to date unseen is not called old', () => {
  const { observations } = story('a lost node is there again while HA still fences it');
  const unseen = observations.filter(({ at, endpoint }) => at < T0 + 100 || !endpoint.endsWith('/replication'));
  const failover = finalNews(told(unseen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ seconds: [0, 257], orNewer: true });
});

test('what a reboot froze stays down, and nobody is promised a failover', () => {
  const { final } = story('a node does not come back from its reboot');
  const { text } = final.find(({ kind }) => kind === 'node-lost')!;
  expect(text).toContain('HA does not move 103 robotoff, 110 metabase until ovh2 is back');
  expect(text).not.toContain('HA will start');
});

test('a failover that a person mended is told as done, with the time until then', () => {
  const { news, final } = story('a person mends a failover that failed');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover).toMatchObject({ incident: 'node/ovh2', startedAt: T0 + 47, endedAt: T0 + 560 });
  expect(news.filter(({ kind }) => kind === 'service-error')).toEqual([]);
});

test('the trouble of a node that is back goes on until the guest runs whose failover failed', () => {
  const { news } = story('a guest whose failover failed is brought home');
  const last = news.filter(({ kind }) => kind === 'node-back');
  expect(last.map(({ phase }) => phase)).toEqual(['goes-on', 'ends']);
  expect(news.at(-1)).toBe(last.at(-1));
  expect(news.at(-2)).toMatchObject({ kind: 'ha-failover', endedAt: T0 + 560 });
  expect(news.at(-2)!.text).toBe('Failover: 103 robotoff back on ovh2, was down at most 8 min 33 s\nLost no changes.');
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

test('a migration asked by a person names them', () => {
  const { final } = story('somebody migrates a container and a VM');
  for (const { facts, dataLoss, severity } of final) {
    expect(facts?.by).toBe('alice@pve');
    expect(dataLoss?.seconds).toEqual([0, 0]);
    expect(severity).toBe('info');
  }
});

test('a guest that HA takes on from its replica has lost what the replica lacked', () => {
  const { final } = story('a guest does not start from its replica and is taken on');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ basis: 'replication job 103-0 -> ovh3', seconds: [247, 257] });
});

test('a stopped service that is moved is not said to run', () => {
  const [moved] = story('a stopped service is moved').final;
  expect(moved!.text).toBe('110 metabase moved from ovh2 to ovh3, stopped as before');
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

test.each(['lrm', 'master'])('a failover is told when no %s row says when it was written', (type) => {
  const { observations, final } = story('a node loses power');
  const bare = observations.map((one) =>
    one.endpoint === '/cluster/ha/status/current' && Array.isArray(one.data)
      ? { ...one, data: one.data.map((row) => (row.type === type ? { ...row, timestamp: undefined } : row)) }
      : one,
  );
  expect(gist(told(bare))).toEqual(gist(final));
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

  test('names the guests that are home in the look that ends a maintenance', () => {
    const { observations } = story('a node goes into maintenance and returns');
    const final = finalNews(told(observations.filter(({ at }) => (at - T0) % 60 === 30)));
    expect(final.at(-1)).toMatchObject({
      kind: 'node-back-from-maintenance',
      facts: { movedBack: [{ vmid: 103 }, { vmid: 110 }] },
    });
  });
});

describe('a bot that begins to look in the middle of a failover', () => {
  const { observations } = story('a lost node comes back and its guests go home');
  const since = (t: number) => finalNews(told(observations.filter(({ at }) => at >= T0 + t)));

  test('names the guests of the lost node', () => {
    expect(since(90).find(({ kind }) => kind === 'node-lost')?.guests).toMatchObject([
      { vmid: 103, name: 'robotoff' },
      { vmid: 110, name: 'metabase' },
      { vmid: 117, name: 'wiki' },
    ]);
  });

  test('knows the way home although it did not see the way out', () => {
    const moves = since(210).filter(({ guest }) => guest);
    expect(moves.map(({ kind, to }) => `${kind} ${to}`)).toEqual(['ha-failback ovh2', 'ha-failback ovh2']);
  });
});

test('a stopped service is moved without an outage', () => {
  const { final } = story('a stopped service was on the lost node');
  const lost = final.find(({ kind }) => kind === 'node-lost')!;
  expect(lost.facts?.movedStopped).toMatchObject([{ vmid: 110 }]);
});

test('while HA is disarmed a lost node is told to stay where it is', () => {
  const { news } = story('HA is disarmed and armed again');
  expect(news.find(({ kind }) => kind === 'ha-disarmed')?.text).toContain('its guests are NOT started elsewhere');
});
