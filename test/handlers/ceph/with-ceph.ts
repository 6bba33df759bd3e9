import type { CephSummary } from '../../../src/core/systems/ceph.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

export function withCeph(more: Partial<CephSummary>) {
  const four = fourNodes();
  four.permissions = { '/': [...four.permissions['/']!, 'Sys.Modify'] };
  four.ceph = { whole: true, agreeing: ['ovh1'], monitors: 1, disksOn: [], pools: [], disksDown: 0, ...more };
  return four;
}
