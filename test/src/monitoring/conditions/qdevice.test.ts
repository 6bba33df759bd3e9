import { describe, expect, test } from 'vitest';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

const NOW = 1_795_000_000;
const MINUTE = 60;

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
