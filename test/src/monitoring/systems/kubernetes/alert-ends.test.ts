import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import {
  isKubernetesHealthy,
  unprovenKubernetesEnds,
} from '../../../../../src/monitoring/systems/kubernetes/alert-ends.ts';
import type { KubernetesMemory } from '../../../../../src/monitoring/systems/kubernetes/memory.ts';
import { NOW } from '../../alert-state.ts';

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
