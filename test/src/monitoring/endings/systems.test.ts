import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { guestPart } from '../../../../src/core/text/parts.ts';
import { DEFAULT_MONITORING_LIMITS } from '../../../../src/monitoring/detectors/index.ts';
import {
  isKubernetesHealthy,
  unprovenKubernetesEnds,
} from '../../../../src/monitoring/systems/kubernetes/alert-ends.ts';
import type { KubernetesMemory } from '../../../../src/monitoring/systems/kubernetes/memory.ts';
import { sanAlertEnds } from '../../../../src/monitoring/systems/san/alert-ends.ts';
import type { SystemContext } from '../../../../src/monitoring/systems/system.ts';
import { webAlertEnds } from '../../../../src/monitoring/systems/web/alert-ends.ts';
import type { ProxyStatus, SiteStatus } from '../../../../src/monitoring/systems/web/due-or-excused.ts';
import { NOW } from '../alert-state.ts';

/** What proves that a trouble of a system was fixed. Each case has only the fields that its rule reads. */

const read = (facts: unknown) => ({ good: { at: NOW, facts } });

describe('Kubernetes', () => {
  const nodes = (ready: string) => ({
    nodes: read([
      { name: 'k2', ready: 'True' },
      { name: 'k1', ready },
    ]),
  });
  const volumesOn = (...names: string[]) => ({ volumes: read(names.map((node) => ({ node }))) });
  const pods = (facts: object) => ({ pods: read({ serving: [], notable: [], ...facts }) });

  // The last column is true for a proof. Otherwise it has the words for the end, if there are any.
  test.each<[string, string, object, true | RegExp | undefined]>([
    ['unread', 'pods are read', pods({}), true],
    ['unread', 'the last read has failed', { pods: { ...read({}), failed: { at: NOW } } }, /still cannot be read/],
    ['unread', 'pods were never read', {}, /still cannot be read/],
    ['api', 'no check fails', { health: read({ failing: [] }) }, true],
    ['api', 'a check fails', { health: read({ failing: ['etcd'] }) }, undefined],
    ['api', 'it has not answered', { health: {} }, undefined],
    ['certificate', 'one is served', { certificate: { ends: NOW + 90 * DAY, at: NOW } }, true],
    ['certificate', 'none is known', {}, undefined],
    ['snapshot', 'one is younger than two days', { snapshots: read({ newest: NOW - 2 * DAY + 1 }) }, true],
    ['snapshot', 'the newest is two days old', { snapshots: read({ newest: NOW - 2 * DAY }) }, /no longer monitored/],
    ['snapshot', 'there is none', { snapshots: read({}) }, /no longer monitored/],
    ['snapshot', 'they are not read', {}, /no longer monitored/],
    ['snapshot', 'they have not answered', { snapshots: {} }, /no longer monitored/],
    ['unread', 'pods have not answered', { pods: {} }, /still cannot be read/],
    ['api', 'it was never asked', {}, undefined],
    ['node/k1', 'nodes have not answered', { nodes: {} }, /k1 was removed/],
    ['node/k1', 'nodes were never read', {}, /k1 was removed/],
    ['volumes/k1', 'they have not answered', { volumes: {} }, undefined],
    ['pods/shop/web', 'pods have not answered', { pods: {} }, /none is ready/],
    ['node/k1', 'it is ready', nodes('True'), true],
    ['node/k1', 'it is not ready', nodes('Unknown'), /k1 was cordoned/],
    ['node/k3', 'it is not listed', nodes('True'), /k3 was removed/],
    ['pressure/k1', 'its node is ready', nodes('True'), true],
    ['pressure/k1', 'its node is not ready', nodes('False'), undefined],
    ['volumes/k1', 'their node is ready', { ...nodes('True'), ...volumesOn('k1') }, true],
    ['volumes/k1', 'they have left their node', { ...nodes('False'), ...volumesOn('k2') }, true],
    ['volumes/k1', 'one is still there', { ...nodes('False'), ...volumesOn('k2', 'k1') }, undefined],
    ['volumes/k1', 'they are not read', nodes('False'), undefined],
    ['pods/shop/web', 'the workload serves', pods({ serving: ['shop/web'] }), true],
    ['pods/shop/web', 'another one serves', pods({ serving: ['shop/db'], namespaces: ['shop'] }), /none is ready/],
    ['pods/shop/web', 'all namespaces are read', pods({}), /none is ready/],
    ['pods/shop/web', 'its namespace is not read', pods({ namespaces: ['mail'] }), /in shop are no longer monitored/],
    ['pods/shop/web', 'no pods are read', {}, /none is ready/],
  ])('%s: %s', (name, _, known, end) => {
    const key = `kubernetes/${name}`;
    const memory = { failing: {}, keys: [key], ...known } as KubernetesMemory;
    expect(isKubernetesHealthy(memory, key)).toBe(end === true);
    expect(unprovenKubernetesEnds(memory)).toStrictEqual(
      end instanceof RegExp ? { [key]: expect.stringMatching(end) } : {},
    );
  });
});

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

describe('the web sites a and b', () => {
  const context = { at: NOW, world: { limits: DEFAULT_MONITORING_LIMITS } } as SystemContext;
  const site = (name: string, more: object = {}, excuse?: object) =>
    ({ site: { id: `proxy/${name}`, ...more }, excuse }) as SiteStatus;
  const failing = (reach?: string) => ({ failing: { since: NOW }, upstream: reach && { reach } });
  const lasts = (days: number) => ({ certificate: { at: NOW, starts: NOW - 60 * DAY, ends: NOW + days * DAY } });
  const off = { sort: 'off', says: 'is stopped' };
  const endOf = (key: string, sites: SiteStatus[], proxy?: object) => {
    const posted = { [key]: ['proxy/a', 'proxy/b'] };
    const { isHealthy, ended } = webAlertEnds(posted, sites, proxy as ProxyStatus | undefined, context);
    return isHealthy(key) || ended[key];
  };

  // biome-ignore format: this is a table
  test.each<[string, string, SiteStatus[], true | string | undefined]>([
    ['site/a', 'both answer', [site('a'), site('b'), site('c', failing())], true],
    ['site/a', 'one still fails', [site('a'), site('b', failing('open'))], undefined],
    ['site/a', 'one fails with its node', [site('a'), site('b', failing(), { sort: 'away', says: 'x' })], undefined],
    ['site/a', 'one fails, and its guest is off', [site('a'), site('b', failing(), off)], 'is stopped'],
    ['site/a', 'one is removed', [site('a')], 'b was removed; the other sites are OK'],
    ['site/a', 'both are removed', [], 'a, b were removed'],
    ['upstreams', 'the proxy reaches both', [site('a', failing('open')), site('b', failing('refused'))], true],
    ['upstreams', 'it does not reach one', [site('a'), site('b', failing('timeout'))], undefined],
    ['upstreams', 'it is not known to reach one', [site('a'), site('b', failing())], undefined],
    ['site/a', 'one fails behind a proxy that reaches it', [site('a', failing('refused')), site('b')], undefined],
    ['upstreams', 'both answer', [site('a'), site('b')], true],
    ['certificate/a', 'both last long, although one fails', [site('a', { ...lasts(80), ...failing() }), site('b', lasts(80))], true],
    ['certificate/a', 'both last long', [site('a', lasts(80)), site('b', lasts(80))], true],
    ['certificate/a', 'one still ends soon', [site('a', lasts(80)), site('b', lasts(1))], undefined],
    ['certificate/a', 'one serves none', [site('a', lasts(80)), site('b')], undefined],
  ])('%s: %s', (name, _, sites, end) => expect(endOf(`web/${name}`, sites)).toBe(end));

  test('an end names the proxy only where that is switched off, and a site is too', () => {
    const guest = { vmid: 105 };
    const sites = [site('a', failing(), { sort: 'away', says: 'x' }), site('b', failing(), off)];
    expect(endOf('web/site/a', sites, { guest, excuse: off })).toEqual([guestPart(guest, off.says)]);
    expect(endOf('web/site/a', sites, { guest, excuse: { sort: 'away' } })).toBe(off.says);
    expect(endOf('web/site/a', sites, { guest })).toBe(off.says);
    expect(endOf('web/site/a', [site('a', failing())], { guest, excuse: off })).toBeUndefined();
  });

  describe.each(['web/proxy', 'web/nginx-config'])('%s', (key) => {
    test.each<[string, object | undefined, true | string | undefined]>([
      ['the proxy has answered', { memory: { at: NOW } }, true],
      ['it has not answered', { memory: {} }, undefined],
      ['it is switched off', { memory: { at: NOW }, excuse: off }, 'proxy is stopped'],
      ['it has answered, and its node is away', { memory: { at: NOW }, excuse: { sort: 'away' } }, true],
      ['there is no proxy any more', undefined, undefined],
    ])('%s', (_, proxy, end) => expect(endOf(key, [site('a', failing())], proxy)).toBe(end));
  });
});
