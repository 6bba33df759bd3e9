import { expect, test } from 'vitest';
import { reasonsNodeIsNeeded } from '../../../../src/core/pve/node-needed.ts';
import type { CephSummary } from '../../../../src/core/systems/ceph.ts';
import { contextOf, scenarioWith } from '../../../support/commands/scenario.ts';

const HEALTHY: CephSummary = { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };

test.each<[string, Partial<CephSummary>, string[]]>([
  ['only warns', { health: 'HEALTH_WARN' }, []],
  ['does not tell its health', { health: 'UNKNOWN' }, ['ceph-health']],
  ['has only two of three monitors, one of them there', { agreeing: ['ovh1', 'ovh2'] }, ['ceph-monitors']],
  ['has too few monitors, but none there', { agreeing: ['ovh2'] }, []],
])('why a node is needed while Ceph %s', async (_name, parts, codes) => {
  const { everything } = contextOf(scenarioWith());
  const [nodes, membership] = await Promise.all([everything.nodes(), everything.membership()]);
  const reasons = reasonsNodeIsNeeded('ovh1', { nodes, membership, ceph: { ...HEALTHY, ...parts } });
  expect(reasons.map(({ code }) => code)).toEqual(codes);
});
