import { expect, test } from 'vitest';
import { possibleDestinations } from '../../../../handlers/checks/changes/destinations.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { preferring } from '../../../support/commands/scenario.ts';
import { move } from '../sample-changes.ts';

const guest = { vmid: 103, type: 'lxc', node: 'ovh1' } as Guest;

// biome-ignore format: this is a table
test.each<[string, string | undefined, Record<string, number> | undefined, string[]]>([
  ['the node that the plan names', 'ovh5', { ovh2: 1 }, ['ovh5']],
  ['any other node that is up, without a rule', undefined, undefined, ['ovh2', 'ovh3', 'ovh4']],
  ['the best of its rule', undefined, { ovh2: 1, ovh3: 2, ovh4: 2 }, ['ovh3', 'ovh4']],
  ['the next best where those are its own, off or in maintenance', undefined, { ovh1: 9, ovh5: 9, ovh6: 9, ovh2: 0 }, ['ovh2']],
])('a guest may end up on %s', async (_, target, priorities, destinations) => {
  const up = ['ovh1', 'ovh2', 'ovh3', 'ovh4'].map((name) => ({ name, online: true }));
  const nodes = [...up, { name: 'ovh5', online: false }, { name: 'ovh6', online: true, hastate: 'maintenance' }];
  const own = priorities ? [{ sid: 'ct:103', ...preferring(priorities) }] : [];
  const homes = [{ sid: 'ct:110', ...preferring({ ovh4: 5 }) }, ...own];
  const haPlacements = async () => homes.map((home) => ({ ...home, together: [], apart: [] }));
  const ha = { haPlacements, haServices: async () => [], haManager: async () => ({ arming: 'armed' }) };
  const context = { everything: { nodes: async () => nodes, ...ha } } as unknown as CheckContext;
  expect(await possibleDestinations(guest, move({ target }) as never, context)).toEqual(destinations);
});
