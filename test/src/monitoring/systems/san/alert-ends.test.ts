import { describe, expect, test } from 'vitest';
import { sanAlertEnds } from '../../../../../src/monitoring/systems/san/alert-ends.ts';
import { NOW } from '../../alert-state.ts';
import { at2, BOTH, driver, map } from './sample-answers.ts';

/** What proves that a trouble of a system was fixed. Each case has only the fields that its rule reads. */

const read = (facts: unknown) => ({ good: { at: NOW, facts } });

describe('a SAN', () => {
  type Ends = Parameters<typeof sanAlertEnds>;
  const POOL = 'ovh1/thin/pve/data';
  const GROUP = 'group/vg-abcdef';
  const pool = (more: object) => ({ pools: [{ node: 'ovh1', group: 'pve', name: 'data', health: '-', ...more }] });
  const groupOn = (...nodes: string[]) => ({ groups: [{ name: 'vg', uuid: 'abcdef-1', nodes }] });
  const named = (names: string[]) => names.map((name) => ({ name }));
  const paths = (volumes: string[], targets: string[] = [], node = 'ovh1') => ({
    paths: [{ node, volumes: named(volumes), targets: named(targets) }],
  });
  const maps = { multipath: { ovh1: read({ maps: [{ uuid: 'a' }] }) } };
  const groups = { lvm: { ovh1: read({ groups: [{ uuid: 'b' }] }) } };

  test.each<[string, string, string[], object, true | RegExp | undefined]>([
    [`${POOL}/stopped`, 'it is active and well', [], pool({ data: 0.5 }), true],
    [`${POOL}/stopped`, 'it is still read-only', [], pool({ data: 0.5, health: 'M' }), undefined],
    [`${POOL}/space`, 'it has room, whatever its health', [], pool({ data: 0.5, health: 'M' }), true],
    [`${POOL}/space`, 'it is not active', [], pool({}), /not active/],
    [`${POOL}/space`, 'only another pool is listed', [], pool({ data: 0.5, name: 'fast' }), undefined],
    [`${GROUP}/disks`, 'every node sees it', ['ovh1', 'ovh2'], groupOn('ovh1', 'ovh2'), true],
    [`${GROUP}/disks`, 'one node does not', ['ovh1', 'ovh2'], groupOn('ovh1'), undefined],
    [`${GROUP}/space`, 'any node sees its room', ['ovh1', 'ovh2'], groupOn('ovh1'), true],
    ['group/vg-000000/space', 'only another group is listed', [], groupOn('ovh1'), undefined],
    ['ovh1/volumes', 'all are listed', ['a', 'b'], { ...maps, ...groups }, true],
    ['ovh1/volumes', 'one is missing', ['a', 'b'], maps, undefined],
    ['ovh1/volumes', 'the node lists nothing', [], { multipath: { ovh1: {} }, lvm: { ovh1: {} } }, undefined],
    ['ovh1/paths', 'all are listed', ['lun', 'iqn'], paths(['lun'], ['iqn']), true],
    ['ovh1/cut-off', 'all are listed', ['lun'], paths(['other', 'lun']), true],
    ['ovh1/paths', 'one is missing', ['lun', 'iqn'], paths(['lun']), /^iqn on ovh1: removed/],
    ['ovh1/paths', 'only another node lists it', ['lun'], paths(['lun'], [], 'ovh2'), /^lun on ovh1: removed/],
    ['ovh1/paths', 'the node lists nothing', [], {}, undefined],
    ['ovh1/else', 'the key is unknown', ['lun'], paths(['lun']), undefined],
    ['ovh1/paths', 'what is gone was forgotten', [], { ...paths(['lun']), forgetful: ['ovh1'] }, /counts as removed/],
    ['ovh1/volumes', 'another node has forgotten something', ['a'], { ...maps, forgetful: ['ovh2'] }, true],
    ['ovh1/volumes', 'only another node lists it', ['a'], { multipath: { ovh2: maps.multipath.ovh1 } }, undefined],
    ['ovh1/volumes', 'it is one of the groups', ['b'], groups, true],
    ['ovh1/volumes', 'what is gone was forgotten', [], { ...maps, forgetful: ['ovh1'] }, /counts as removed/],
  ])('%s: %s', (name, _, about, known, end) => {
    const key = `san/${name}`;
    const both = { paths: [], groups: [], pools: [], forgetful: [], multipath: {}, lvm: {}, ...known } as unknown;
    const concerned = about.length > 0 ? { [key]: about } : {};
    const { isHealthy, ended } = sanAlertEnds({ [key]: 'SAN' }, concerned, both as Ends[2], both as Ends[3]);
    expect(isHealthy(key)).toBe(end === true);
    expect(ended).toEqual(end instanceof RegExp ? { [key]: expect.stringMatching(end) } : {});
  });
});

test('a volume that vanished is not resolved by another one that is mended later', () => {
  const san = driver(at2(map(BOTH), map(BOTH, 'logs')));
  san.minutes(1, at2(map(['faulty', 'faulty']), map(['faulty', 'faulty'], 'logs')));
  san.minutes(1, at2(map(['faulty', 'faulty'])));
  expect(san.titles(1, at2(map(BOTH)))).toEqual(['info: logs on ovh2: removed, or cut off from the SAN']);
  expect(san.last?.unseen).toBe(true);
});

test('a SAN that is removed takes its alert along', () => {
  const san = driver(at2(map([])));
  expect(san.titles(1, { 'ssh:ovh2/multipath': 404 })).toEqual(['info: SAN at ovh2']);
  expect(san.report).toBeUndefined();
});

test.each([[['faulty', 'faulty']], [['ready', 'faulty']]])(
  'a volume that vanishes at %j is not called back',
  (paths) => {
    const san = driver();
    san.minutes(6, at2(map(paths)));
    expect(san.titles(1, at2())).toEqual(['info: san-vms on ovh2: removed, or cut off from the SAN']);
  },
);
