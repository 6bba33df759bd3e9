import { describe, expect, test } from 'vitest';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { worldOf } from '../../../../src/monitoring/detectors/index.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

/** What the votes rest on: the QDevice, and how many each node has. */

const NOW = 1_795_000_000;
const MINUTE = 60;

describe('quorum', () => {
  const status = (watch: DetectorDriver, via: string, quorate: number, at: number) =>
    gistOf(watch.sees('/cluster/status', [{ type: 'cluster', quorate }, ...members], at, { via }));
  const members = ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ type: 'node', name, online: 1 }));

  test('is not lost when one node is cut off, however rarely the others are asked, and whoever answers last', () => {
    const watch = new DetectorDriver();
    for (let at = NOW; at < NOW + 5 * MINUTE; at += 30) {
      status(watch, 'ovh1', 0, at);
      status(watch, 'ovh2', 1, at + 1);
      status(watch, 'ovh1', 0, at + 2);
    }
    expect(gistOf(watch.news)).toEqual([]);
  });

  test('is lost when the only node that answers has none, look after look', () => {
    const watch = new DetectorDriver();
    status(watch, 'ovh1', 1, NOW);
    expect(status(watch, 'ovh1', 0, NOW + 30)).toEqual([]);
    expect(status(watch, 'ovh1', 0, NOW + 60)).toEqual(['quorum-lost critical opens']);
    expect(watch.news[0]).toMatchObject({ startedAt: NOW + 30 });
    expect(JSON.stringify(watch.news[0]?.lines)).toContain('Guests on nodes that are up keep running');
    expect(status(watch, 'ovh1', 1, NOW + 90)).toEqual(['quorum-restored info ends']);
  });

  test('that is lost names the nodes that are missing, but none that answers', () => {
    const watch = new DetectorDriver();
    const nodes = ['ovh1', 'ovh2', 'ovh3', 'ovh4'].map((name) => ({
      type: 'node',
      name,
      online: Number(name === 'ovh1'),
    }));
    status(watch, 'ovh3', 0, NOW);
    watch.sees('/cluster/status', [{ type: 'cluster', quorate: 0 }, ...nodes], NOW + 30);
    expect(watch.news[0]?.text).toContain('Bring back ovh2, ovh4, which are unreachable.');
    expect(watch.news[0]?.nodes).toEqual(['ovh2', 'ovh4']);
  });

  const service = (node: string) => ({ type: 'service', sid: 'vm:1', node, state: 'started', crm_state: 'started' });
  const onlyOnline = (name: string) => [
    { type: 'cluster', quorate: 0 },
    ...members.map((node) => ({ ...node, online: Number(node.name === name) })),
  ];

  test.each([
    ['is not used', 'no', []],
    ['is disarmed', 'no', [service('ovh1'), { type: 'fencing', 'armed-state': 'disarmed' }]],
    ['runs a guest on the node that is left', 'will', [service('ovh1')]],
    ['ran a guest elsewhere', 'may', [service('ovh2')]],
    ['was never read', 'may', undefined],
  ])('that is lost while HA %s forecasts a reset: %s', (_, haReset, rows) => {
    const watch = new DetectorDriver();
    if (rows) watch.sees('/cluster/ha/status/current', [{ type: 'quorum', quorate: 1 }, ...rows], NOW);
    for (const at of [NOW + 30, NOW + 60]) watch.sees('/cluster/status', onlyOnline('ovh1'), at);
    const lost = watch.news.find(({ kind }) => kind === 'quorum-lost');
    expect([lost?.facts?.haReset, lost?.text.includes('HA')]).toEqual([haReset, haReset !== 'no']);
  });

  test('that is lost makes the missing nodes count as away until they answer', () => {
    const watch = new DetectorDriver();
    const away = () =>
      members.map(({ name }) => name).filter((name) => !worldOf(watch.memory, watch.limits).nodes[name]?.online);
    status(watch, 'ovh1', 1, NOW);
    for (const at of [NOW + 30, NOW + 60]) watch.sees('/cluster/status', onlyOnline('ovh1'), at);
    expect(away()).toEqual(['ovh2', 'ovh3']);
    const [update] = watch.sees('/cluster/status', onlyOnline('ovh2'), NOW + 70, { via: 'ovh2' });
    expect([away(), update?.facts?.missingNodes]).toEqual([['ovh3'], ['ovh3']]);
    status(watch, 'ovh1', 1, NOW + 80);
    expect(away()).toEqual([]);
  });

  test('is lost at once when most nodes say so, also to those who ask for nothing but HA', () => {
    const watch = new DetectorDriver();
    const lrms = ['ovh1', 'ovh2', 'ovh3'].map((node) => ({ type: 'lrm', node, status: `${node} (active)` }));
    const ha = (via: string, quorate: number, at: number) =>
      watch.sees('/cluster/ha/status/current', [{ type: 'quorum', node: via, quorate }, ...lrms], at, { via });
    ha('ovh1', 1, NOW);
    expect(ha('ovh1', 0, NOW + 10)).toEqual([]);
    const [lost] = ha('ovh2', 0, NOW + 10);
    expect(lost).toMatchObject({ kind: 'quorum-lost', startedAt: NOW + 10 });
    expect(lost!.text).toMatch(/^Quorum LOST on cluster off: nothing can be changed\n/);
  });
});

describe('the QDevice', () => {
  const device = (state: string) => ({ State: state, 'QNetd host': '10.0.0.9:5403', Algorithm: 'Fifty-Fifty split' });
  const looks = (...answers: readonly object[]) => {
    const watch = new DetectorDriver();
    const told = answers.map((data, n) => gistOf(watch.sees('/cluster/config/qdevice', data, NOW + n * MINUTE)).join());
    return { told, watch };
  };

  test('is lost when two looks in a row say so, and back at once', () => {
    const [up, down] = [device('Connected'), device('Disconnected')];
    const { told, watch } = looks(up, down, up, down, down, down, up);
    expect(told).toEqual(['', '', '', '', 'qdevice-lost warning opens', '', 'qdevice-back info ends']);
    expect(watch.news[0]!.text).toContain(
      'QDevice NOT CONNECTED: 10.0.0.9:5403\nThe QDevice’s state is Disconnected, so its vote does not count.',
    );
  });

  test('that was never there is not missed, and one that is gone may only have stopped', () => {
    expect(looks({}, {}, {}).told).toEqual(['', '', '']);
    const { told, watch } = looks(device('Connected'), {}, {}, {}, device('Connected'));
    expect(told).toEqual(['', '', 'qdevice-lost warning opens', '', 'qdevice-back info ends']);
    expect(watch.news[0]!.text).toContain('The QDevice was removed, or its service on the node stopped');
  });

  test.each([
    [[1, 2], [{ unseen: true, text: 'QDevice, which was removed' }]],
    [[1, 2, 0], []],
  ])('that is gone was removed only if corosync no longer lists it either: %j', (ids, news) => {
    const { watch } = looks(device('Connected'), {}, {});
    const members = ids.map((nodeid) => ({ nodeid }));
    watch.sees(QUORUM_FACTS_ENDPOINT, { ovh1: { members } }, NOW + 3 * MINUTE, { via: 'ssh' });
    expect(watch.sees('/cluster/config/qdevice', {}, NOW + 4 * MINUTE)).toMatchObject(news);
  });
});

describe('votes', () => {
  const nodes = (votes: Readonly<Record<string, number>>) =>
    Object.entries(votes).map(([name, count]) => ({ name, quorum_votes: `${count}` }));
  const see = (watch: DetectorDriver, votes: Readonly<Record<string, number>>, at: number) =>
    gistOf(watch.sees('/cluster/config/nodes', nodes(votes), at));
  const counted = (watch: DetectorDriver, at: number, ...expected: readonly number[]) =>
    gistOf(
      watch.sees(
        QUORUM_FACTS_ENDPOINT,
        Object.fromEntries(expected.map((one, n) => [`ovh${n}`, { expected: one }])),
        at,
        {
          via: 'ssh',
        },
      ),
    );

  test('that somebody changes are told once, until they are as before or a day has passed', () => {
    const watch = new DetectorDriver();
    expect(see(watch, { ovh1: 1, ovh2: 1 }, NOW)).toEqual([]);
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 60)).toEqual([]);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 120)).toEqual(['votes-unexpected warning opens']);
    expect(watch.news.at(-1)!.text).toBe('Votes CHANGED: ovh1 has 2, had 1\nQuorum now needs 3 of 4 votes.');
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 180)).toEqual([]);
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 240)).toEqual(['votes-expected info ends']);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 300)).toEqual(['votes-unexpected warning opens']);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 300 + 86_400)).toEqual(['votes-expected info ends']);
    expect(watch.news.filter(({ phase }) => phase === 'ends').map(({ unseen }) => unseen)).toEqual([undefined, true]);
    expect(see(watch, { ovh1: 2, ovh2: 1, ovh3: 1 }, NOW + 400 + 86_400)).toEqual([]);
  });

  test('that corosync was told to do without are dangerous, for as long as it does', () => {
    const watch = new DetectorDriver();
    expect(counted(watch, NOW, 1)).toEqual([]);
    see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW);
    // With a QDevice it expects more; a node that lags behind proves nothing.
    expect([counted(watch, NOW, 4, 4, 4), counted(watch, NOW, 3, 3, 1)]).toEqual([[], []]);
    expect(counted(watch, NOW + 300, 1, 1)).toEqual(['votes-unexpected warning opens']);
    expect(watch.news.at(-1)!.text).toContain('Expected votes LOWERED: corosync expects 1 of 3');
    expect(see(watch, { ovh1: 1, ovh2: 1, ovh3: 1 }, NOW + 2 * 86_400)).toEqual([]);
    expect(counted(watch, NOW + 3 * 86_400, 3, 3, 3)).toEqual(['votes-expected info ends']);
  });
});
