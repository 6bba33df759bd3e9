import { describe, expect, test } from 'vitest';
import { restartedGuestsDetector } from '../../../../src/monitoring/detectors/restarted-guests.ts';
import { type AlertState, alertStateAfter, worldWith } from '../alert-state.ts';
import { DetectorDriver } from '../detector-driver.ts';
import { newsOfCase } from '../recorded-cases.ts';
import { NOW } from '../sample-resources.ts';

test.each([
  { names: {}, off: 'n5' },
  { names: { n3: 'rack3', n5: 'rack5' }, off: 'rack5' },
])('a cluster that reset itself says which guests were down, and which node is still off', ({ names, off }) => {
  const news = newsOfCase('17', names);
  const restarted = news.filter(({ kind }) => kind === 'guest-restarted');
  expect(restarted).toHaveLength(1);
  expect(restarted[0]!.guests).toHaveLength(3);
  expect(restarted[0]!.text).toMatch(/db, .* shop, .* dns were DOWN for about 5 min/);
  expect(news.filter(({ kind }) => kind === 'node-lost').map(({ node }) => node)).toEqual([off]);
});

describe('guests that were down while nobody could look', () => {
  const T = 1_795_000_000;
  const status = (quorate: number) => [
    { type: 'cluster', name: 'off', quorate },
    { type: 'node', name: 'ovh1', online: 1 },
    { type: 'node', name: 'ovh2', online: quorate },
  ];
  const resources = (node: number, guest: number) => [
    { type: 'node', node: 'ovh1', status: 'online', uptime: node },
    { type: 'lxc', vmid: 103, name: 'wiki', node: 'ovh1', status: 'running', uptime: guest },
  ];
  function afterSilence(node: number, guest: number, tasks: readonly object[] = [], gap = 0): string[] {
    const driver = new DetectorDriver();
    driver.sees('/cluster/status', status(1), T - gap);
    driver.sees('/cluster/resources', resources(9000, 9000), T - gap);
    for (let at = T + 10; at < T + 200; at += 10)
      driver.sees('/cluster/status', undefined, at, { status: 0, error: 'connect ETIMEDOUT' });
    driver.sees('/cluster/status', status(1), T + 200);
    driver.sees('/cluster/resources', resources(node, guest), T + 200);
    driver.sees('/cluster/tasks', tasks, T + 200);
    driver.waits(T + 260);
    return driver.news.filter(({ kind }) => kind === 'guest-restarted').map(({ text }) => text);
  }

  test('are told when their node has started anew', () => {
    const [text] = afterSilence(100, 60);
    expect(text).toMatch(/^103 wiki was DOWN for about 2 min 10 s\nNo node answered, and ovh1 started anew\./);
    // It may be stopped or set aside while the card stands.
    expect(text).toMatch(/The guest started again on the same node\.$/);
  });

  test.each([
    ['a node that stays off is silent', { isOfMissingNode: true } as const],
    ['one poll fails', {}],
  ])('are told although %s before the report is due', (_, more) => {
    const driver = new DetectorDriver();
    driver.sees('/cluster/status', status(1), T);
    driver.sees('/cluster/resources', resources(9000, 9000), T);
    for (let at = T + 10; at < T + 200; at += 10) driver.sees('/cluster/status', undefined, at, { status: 0 });
    driver.sees('/cluster/status', status(1), T + 200);
    driver.sees('/cluster/resources', resources(100, 60), T + 200);
    driver.sees('/cluster/status', undefined, T + 220, { status: 0, via: 'ovh3', ...more });
    driver.sees('/cluster/status', status(1), T + 230);
    const [news] = driver.waits(T + 260).filter(({ kind }) => kind === 'guest-restarted');
    expect(news?.text).toMatch(/^103 wiki was DOWN for about 2 min 10 s/);
  });

  test('are told as still down although the line of the bot drops before the report is due', () => {
    const driver = new DetectorDriver();
    driver.sees('/cluster/status', status(1), T);
    driver.sees('/cluster/resources', resources(9000, 9000), T);
    for (const backAt of [T + 200, T + 400]) {
      for (let at = backAt - 190; at < backAt; at += 10) driver.sees('/cluster/status', undefined, at, { status: 0 });
      driver.sees('/cluster/status', status(1), backAt);
      const [node, guest] = resources(backAt - T - 100, 0);
      driver.sees('/cluster/resources', [node, { ...guest, status: 'stopped' }], backAt);
    }
    const [news] = driver.waits(T + 720).filter(({ kind }) => kind === 'guest-restarted');
    expect(news?.text).toMatch(/^Still DOWN after the outage: 103 wiki/);
  });

  test('may have been down since the bot last looked, if it was away too', () => {
    expect(afterSilence(100, 60, [], 3600)[0]).toMatch(/^103 wiki was DOWN for at most 1 h 3 min/);
  });

  test('are not made up: the network of the bot was cut, or somebody restarted one meanwhile, or the node in order', () => {
    expect(afterSilence(9200, 9200)).toEqual([]);
    expect(afterSilence(9200, 60)).toEqual([]);
    const stopall = { node: 'ovh1', type: 'stopall', id: '', user: 'root@pam', starttime: T + 5, endtime: T + 9 };
    expect(afterSilence(100, 60, [stopall])).toEqual([]);
    expect(afterSilence(100, 60, [{ ...stopall, starttime: T - 600 }])).toEqual([]);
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

test.each([
  ['stays on its node is reported as restarted', ['pve2', 'pve2'], 1],
  ['is recovered on the other node is not', ['pve1', 'pve1'], 0],
  ['is migrated only after its restart is', ['pve2', 'pve1'], 1],
])('after a time without quorum, a guest that %s', (_name, nodes, alerts) => {
  const driver = new DetectorDriver();
  const members = (quorate: number) => [
    { type: 'cluster', name: 'off', quorate },
    { type: 'node', name: 'pve1', online: 1 },
    { type: 'node', name: 'pve2', online: quorate },
  ];
  const runsOn = (node: string, uptime: number) => [{ type: 'lxc', vmid: 104, node, status: 'running', uptime }];
  driver.sees('/cluster/status', members(1), NOW);
  driver.sees('/cluster/resources', runsOn('pve2', 9000), NOW);
  for (let at = NOW + 10; at < NOW + 200; at += 10) driver.sees('/cluster/status', members(0), at);
  driver.sees('/cluster/status', members(1), NOW + 200);
  for (const [index, node] of nodes.entries())
    driver.sees('/cluster/resources', runsOn(node, 5), NOW + 210 + index * 10);
  driver.waits(NOW + 600);
  expect(driver.news.filter(({ kind }) => kind === 'guest-restarted')).toHaveLength(alerts);
});
