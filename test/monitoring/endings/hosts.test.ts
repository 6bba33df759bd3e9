import { expect, test } from 'vitest';
import { DEFAULT_MONITORING_LIMITS } from '../../../src/monitoring/detectors/index.ts';
import { assessUnreadCeph } from '../../../src/monitoring/systems/ceph/assess.ts';
import { assess } from '../../../src/monitoring/systems/hosts/assess.ts';
import { NOW } from './course.ts';

/** What proves that the clock or a service of a node is well again. */

const read = (facts: unknown) => ({ ovh1: { good: { at: NOW, facts } } });
const rightClock = { clocks: read({ state: 'synchronised', offset: 0 }) };

test.each<[string, string, object, boolean]>([
  ['nodes/ovh1/clock', 'it is right', rightClock, true],
  ['nodes/ovh1/clock', 'it is a minute off', { clocks: read({ state: 'synchronised', offset: 60 }) }, false],
  ['nodes/ovh1/clock', 'it has not answered', { clocks: { ovh1: {} } }, false],
  ['nodes/ovh2/clock', 'only that of another node is right', rightClock, false],
  ['drives/ovh1/clock', 'the key is of another system', rightClock, false],
  ['nodes/ovh1/service/cron', 'no unit has failed', { units: read([]) }, true],
  ['nodes/ovh1/service/cron', 'only the clock is known', rightClock, false],
  ['nodes/ovh1/reboot', 'no unit has failed, which says nothing of it', { units: read([]) }, false],
])('%s: %s', (key, _, known, isHealthy) => {
  const memory = { up: {}, reboots: {}, units: {}, apiUnits: {}, clocks: {}, versions: {}, pins: {}, ...known };
  const nodes = { ovh1: { online: true } };
  const world = { nodes, guests: {}, trouble: {}, systems: [], limits: DEFAULT_MONITORING_LIMITS };
  expect(assess(memory as never, { at: NOW, world } as never)?.isHealthy(key)).toBe(isHealthy);
});

test('a Ceph that was never read proves nothing', () => {
  expect(assessUnreadCeph('it hangs', NOW).isHealthy('ceph')).toBe(false);
});
