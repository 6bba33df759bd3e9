import { expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import { worded } from '../../../src/core/alerts/advice.ts';
import { withOtherClusterNamed } from '../../../src/incidents/other-cluster.ts';
import { news, of } from './failover/failover-samples.ts';

test.each([
  ['is named in a channel that gets its alerts', { slack: 'C000OPS' }, true],
  ['is not named elsewhere', { slack: 'C000LAB' }, false],
  ['is not named where only some of its guests are', { slack: 'C000OPS', pools: ['web'] }, false],
])('the other cluster %s', (_, rule, isNamed) => {
  const spare = { urls: ['https://virt2.example:8006'], token: 'a@pve!b=c', alerts: [rule] };
  const namingOtherCluster = { cluster: 'spare', ...worded('also in spare'), offers: [] };
  const alert = of({ ...news({ kind: 'guest-twin-runs', incident: 'twins/1' }), namingOtherCluster });

  const shown = withOtherClusterNamed(alert, configSchema.parse({ clusters: { spare } }), {
    platform: 'slack',
    channel: 'C000OPS',
  });

  expect(JSON.stringify(shown).includes('spare')).toBe(isNamed);
});
