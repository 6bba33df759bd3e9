import { describe, expect, test } from 'vitest';
import { earlierCephIncidentDetector } from '../../../../../src/monitoring/systems/ceph/earlier-releases.ts';
import { type AlertState, alertStateAfter, NOW, worldWith } from '../../alert-state.ts';
import { CephDriver, DOWN, status } from './ceph-driver.ts';

describe('the Ceph alert of an earlier release', () => {
  const ceph = (keys: string[], more = {}) => ({ system: 'ceph', troubles: keys.map((key) => ({ key })), ...more });

  // biome-ignore format: this is a table
  test.each<[string, object[], true | undefined, AlertState, object]>([
    ['Ceph is healthy', [ceph([])], undefined, 'resolved', {}],
    ['Ceph is healthy, and nothing is unknown', [ceph([], { unknown: [] })], undefined, 'resolved', {}],
    ['Ceph does not answer', [ceph([], { unknown: ['silent'] })], undefined, 'stays open', { told: 'x' }],
    ['only other things are healthy', [ceph([], { part: 'external' }), ceph([], { system: 'vpn' })], undefined, 'stays open', { told: 'x' }],
    ['it is taken over under its key', [ceph(['ceph'], { unknown: ['silent'] })], undefined, 'stays open', {}],
    ['Ceph has a trouble with another key', [ceph(['ceph/data'])], undefined, 'stays open', { told: 'x', waits: true }],
    ['after that, one with its key', [ceph(['ceph'])], true, 'stays open', { told: 'x', waits: true }],
    ['after that, none', [ceph([])], true, 'resolved', {}],
  ])('%s', (_, systems, waits, alertState, remembered) => {
    const memory = { told: 'x', waits };
    const news = earlierCephIncidentDetector.readAnswer(memory, { at: NOW } as never, worldWith({ systems }));
    expect([alertStateAfter(news), memory]).toEqual([alertState, remembered]);
    for (const end of news) expect(end).toMatchObject({ kind: 'ceph-ok', incident: 'ceph' });
  });
});

test.each([
  ['is well by now', status()],
  ['goes on', status(DOWN)],
  ['stops data', status({ OSD_FULL: {} })],
])('an incident from before an upgrade that %s ends once', (_, first) => {
  const watch = new CephDriver();
  watch.memory.parts['ceph'] = { told: 'HEALTH_WARN true OSD_DOWN' };
  const news = [first, status(), status()].flatMap((one) => watch.hears(one));
  expect(news.filter((one) => one === 'ceph ends info')).toHaveLength(1);
});
