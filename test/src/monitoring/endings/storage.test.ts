import { describe, expect, test } from 'vitest';
import { spaceTroublesAndEnds } from '../../../../src/monitoring/systems/space/troubles.ts';
import { storageAvailabilityDetector } from '../../../../src/monitoring/systems/storage-availability.ts';
import { alertStateOf, NOW } from '../alert-state.ts';

/** How the alerts about storages that are away, and about full storages and disks, end. */

const nas = (more: object = {}) => ({
  ...{ type: 'storage', storage: 'nas', node: 'ovh1', shared: 1, status: 'available', disk: 10, maxdisk: 100 },
  ...more,
});
const other = nas({ storage: 'other' });
const stillFull = { storageAlert: () => ({ isFull: true }) };

/** A storage is full from 75 %, and has room again below 50 %. */
function look(remembered: object, rows: object[], more: object = {}) {
  const memory = structuredClone({ full: {}, away: {}, offline: {}, missed: [], ...remembered });
  const limits = { storageFull: 0.75, hysteresis: 0.25, systems: {} };
  const world = { nodes: {}, trouble: {}, systems: [], limits, storageAlert: () => ({ isFull: false }), ...more };
  const answer = { endpoint: '/cluster/resources', status: 200, data: rows, at: NOW };
  return { memory, news: storageAvailabilityDetector.readAnswer(memory, answer as never, world as never) };
}

describe('nas was away on ovh1', () => {
  const away = { offline: { nas: ['ovh1'] } };
  const both = [nas(), nas({ node: 'ovh2' })];
  const fullAs = (key: string) => ({
    ...stillFull,
    systems: [{ troubles: [{ key, severity: 'error', title: 'nas is full', means: [] }] }],
  });

  // biome-ignore format: this is a table
  test.each<[string, object[], object, string[]]>([
    ['it is available', both, {}, ['storage-ok info resolved']],
    ['ovh1 is known to be online', both, { nodes: { ovh1: { online: true } } }, ['storage-ok info resolved']],
    ['ovh2 is down, which never missed it', [nas(), nas({ node: 'ovh2', status: 'unknown' })], { trouble: { ovh2: {} } }, ['storage-ok info resolved']],
    ['this list has ovh1 as offline', [...both, { type: 'node', node: 'ovh1', status: 'offline' }], {}, []],
    ['an earlier one had', both, { nodes: { ovh1: { online: false } } }, []],
    ['ovh1 has an outage', both, { trouble: { ovh1: {} } }, []],
    ['only ovh2 lists it', [nas({ node: 'ovh2' })], {}, ['storage-ok info no longer seen']],
    ['it is back, but full', both, fullAs('space/storage/nas'), ['storage-full error stays open']],
    ['it is back and full, and only another is in the report', both, fullAs('space/storage/other'), ['storage-ok info stays open']],
  ])('%s', (_, rows, world, said) => {
    const { memory, news } = look(away, rows, world);
    expect(news.map((one) => `${one.kind} ${one.severity} ${alertStateOf(one)}`)).toEqual(said);
    expect(memory.offline).toEqual(said.length > 0 ? {} : away.offline);
    for (const one of news) expect([one.incident, one.phase]).toEqual(['storage/nas', expect.stringMatching(/^(ends|goes-on)$/)]);
  });
});

describe('the storage ovh1/usb is not listed', () => {
  const KEY = 'ovh1/usb';

  describe.each<[string, object, boolean]>([
    ['away', { offline: { [KEY]: ['ovh1'] } }, true],
    ['full', { full: { [KEY]: 'warning' } }, true],
    ['away, but not posted yet', { away: { [KEY]: {} } }, false],
  ])('and was %s', (_, open, wasPosted) => {
    test('one list is only noted, beside what a backup server has missed', () => {
      const { memory, news } = look({ ...open, missed: ['pbs:a/main', 'other'] }, [other]);
      expect([news, memory.missed]).toEqual([[], ['pbs:a/main', KEY]]);
      expect(memory).toMatchObject(open);
    });

    test('the second ends it', () => {
      const { memory, news } = look({ ...open, missed: [KEY] }, [other]);
      const end = { kind: 'storage-ok', incident: `storage/${KEY}`, unseen: true, facts: { storage: 'usb' } };
      expect(news).toMatchObject(wasPosted ? [end] : []);
      expect(memory).toEqual({ full: {}, away: {}, offline: {}, missed: [] });
    });
  });

  test('its alert is left to the check of space while that has it as full', () => {
    expect(look({ offline: { [KEY]: ['ovh1'] }, missed: [KEY] }, [other], stillFull).news).toEqual([]);
  });
});

describe('an earlier release had posted nas as full', () => {
  const full = { full: { nas: 'warning' } };
  const onOvh2 = nas({ node: 'ovh2' });

  test.each<[string, object[], object, 'resolved' | 'kept' | 'handed over']>([
    ['49 % are used', [nas({ disk: 49 })], {}, 'resolved'],
    ['50 % are used', [nas({ disk: 50 })], {}, 'kept'],
    ['its state is unknown', [nas({ status: 'unknown' })], {}, 'kept'],
    ['its use is unknown', [nas({ disk: undefined })], {}, 'kept'],
    ['only the second node knows its size', [nas({ maxdisk: 0 }), onOvh2], {}, 'resolved'],
    ['the check of space has posted it since', [nas({ disk: 90 })], stillFull, 'handed over'],
    ['that check has yet to see its room', [nas()], stillFull, 'handed over'],
  ])('%s', (_, rows, world, outcome) => {
    const { memory, news } = look(full, rows, world);
    const end = { kind: 'storage-ok', incident: 'storage/nas', facts: { storage: 'nas', shared: true } };
    expect(news).toMatchObject(outcome === 'resolved' ? [end] : []);
    for (const one of news) expect(alertStateOf(one)).toBe('resolved');
    expect('nas' in memory.full).toBe(outcome === 'kept');
  });

  test('it has room, but is still away on a node', () => {
    const { memory, news } = look({ ...full, offline: { nas: ['ovh1'] } }, [nas({ status: 'unknown' }), onOvh2]);
    expect([news, memory.full]).toEqual([[], {}]);
  });
});

describe('what was full is no longer measured', () => {
  const DISK = 'space/guest/201/fs:/var/fs:x';
  const guest = (more: object = {}) => ({ 201: { vmid: 201, name: 'erp', status: 'running', tags: [], ...more } });
  function assess(full: string[], guests: object, members: object[] = []) {
    const memory = { told: { alert: full }, guests: { 201: { disks: {} } }, poolOf: {} };
    const context = { at: NOW, world: { guests, limits: { systems: { ignore: [] } } } };
    return spaceTroublesAndEnds(members as never, memory as never, context as never);
  }

  test.each<[string, object, RegExp]>([
    [DISK, {}, /disk of 201, which was removed/],
    [DISK, guest({ tags: ['ignore-space'] }), /has the tag ignore-space/],
    [DISK, guest({ status: 'stopped' }), /is stopped/],
    [DISK, guest(), /^\/var\/fs:x of 201.*no longer mounted/],
    ['space/guest/202/rootfs', guest(), /disk of 202, which was removed/],
    ['space/root/ovh1', {}, /root disk of ovh1/],
  ])('%s: %#', (key, guests, says) => {
    const { isHealthy, ended } = assess([key], guests);
    expect([isHealthy('alert'), ended]).toEqual([false, { alert: expect.stringMatching(says) }]);
  });

  test('that one of two has room does not resolve their alert', () => {
    const root = { key: 'space/root/ovh1', node: 'ovh1', gauge: {} };
    const { isHealthy, ended } = assess([root.key, 'space/pool/ovh1/tank'], {}, [root]);
    expect([isHealthy('alert'), ended]).toEqual([false, { alert: expect.stringContaining('pool tank') }]);
  });

  test('an alert that names nothing is a fault of the program', () => {
    expect(() => assess([], {})).toThrow(/names nothing/);
  });
});
