import { expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import { worded } from '../../../src/core/alerts/advice.ts';
import { readAlertsOfTwins, withOtherClusterNamed } from '../../../src/incidents/other-cluster.ts';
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

test('the alert about twins is worded for the other cluster, without a word of the one that raised it', async () => {
  const guests = [{ vmid: 310, name: 'ledger' }];
  const about = { kind: 'guest-twin-runs', severity: 'critical', cluster: 'north', incident: 'twins/1' } as const;
  const said = worded('Runs TWICE: 310 ledger, in north and in another cluster', ['Stale in north: 310 ledger.']);
  const news = [
    { ...about, ...said, phase: 'opens', guests, namingOtherCluster: { ...said, cluster: 'south', offers: [] } },
  ];
  const store = { incidents: async () => [{ ...about, id: 'k3f9w', key: 'twins/1', state: 'open', news } as never] };
  const [found] = await readAlertsOfTwins(store, ['south']);
  expect(found).toMatchObject({ raisedIn: 'north', alert: { id: 'k3f9w', cluster: 'south', severity: 'critical' } });
  expect(found?.alert.news[0]?.text).toBe('Runs TWICE: 310 ledger, in south and in another cluster');
  expect(JSON.stringify(found?.alert)).not.toContain('north');
  expect(await readAlertsOfTwins(store, ['north', 'west'])).toEqual([]);
});
