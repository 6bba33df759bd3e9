import { describe, expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { type Case, PolledCluster } from '../alert-state.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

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

describe('the QDevice is not connected', () => {
  const status = (cluster: PolledCluster, State?: string) =>
    cluster.waits(60).sees('/cluster/config/qdevice', State ? { State, 'QNetd host': 'q:5403' } : {});
  const corosyncHas = (cluster: PolledCluster, ...ids: number[]) =>
    cluster.waits(1).sees(QUORUM_FACTS_ENDPOINT, { ovh1: { members: ids.map((nodeid) => ({ nodeid })) } });

  test.each<Case>([
    ['it connects', (c) => status(c, 'Connected'), 'resolved'],
    ['it is still not connected after a day', (c) => status(c.waits(DAY), 'Connect failed'), 'stays open'],
    ['the node knows of none', (c) => status(c), 'stays open'],
    ['the node knows of none, but corosync does', (c) => status(corosyncHas(c, 0, 1, 2)), 'stays open'],
    ['neither the node nor corosync knows of one', (c) => status(corosyncHas(c, 1, 2)), 'no longer seen'],
    ['the node knows of none after a day', (c) => status(c.waits(DAY)), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = status(status(status(new PolledCluster(), 'Connected'), 'Connect failed'), 'Connect failed');
    happens(cluster);
    expect(cluster.alertState('quorum/qdevice')).toBe(alertState);
  });
});
