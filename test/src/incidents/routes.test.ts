import { describe, expect, test } from 'vitest';
import { kindWithFormerName, type NewsKind } from '../../../src/core/alerts/news-kinds.ts';
import { expectedReason } from '../../../src/incidents/muting/stages.ts';
import { type AlertRoute, routesForIncident, withRouteMentions } from '../../../src/incidents/routes.ts';
import { news, of } from './failover/failover-samples.ts';

describe('routes', () => {
  const route = (more: Partial<AlertRoute>): AlertRoute => ({
    place: { platform: 'slack', channel: 'C1' },
    severity: 'warning',
    kinds: [],
    tags: [],
    pools: [],
    mentions: [],
    digest: true,
    ...more,
  });
  const backup = of(news({ kind: 'backup-failed', severity: 'error', incident: 'backup/1', guest: { vmid: 103 } }));
  const to = (routes: AlertRoute[], incident = backup, tags: string[] | undefined = ['prod']) =>
    routesForIncident(routes, incident, () => (tags ? { tags, pool: 'web' } : undefined)).map(
      ({ place }) => place.channel,
    );
  const at = (channel: string) => ({ place: { platform: 'slack', channel } as const });

  test('a channel filters alerts by severity, kinds, tags and pools', () => {
    expect(to([route(at('all')), route({ ...at('grave'), severity: 'critical' })])).toEqual(['all']);
    expect(to([route({ ...at('b'), kinds: ['backup-*'] }), route({ ...at('r'), kinds: ['replication-*'] })])).toEqual([
      'b',
    ]);
    expect(to([route({ ...at('prod'), tags: ['prod'] }), route({ ...at('dev'), tags: ['dev'] })])).toEqual(['prod']);
    expect(to([route({ ...at('web'), pools: ['web'] }), route({ ...at('db'), pools: ['db'] })])).toEqual(['web']);
  });

  test('a share that hangs reaches the channel, and meets the silence, of storages that are offline', () => {
    const hangs = news({ kind: 'share-trouble', severity: 'warning', incident: 'storage/share/nas' });
    expect(to([route({ ...at('s'), kinds: ['storage-*'] })], of(hangs))).toEqual(['s']);
    expect(expectedReason(of(hangs), [{ source: 'silence', kind: 'storage-offline', reason: '' }])).toBeDefined();
  });

  test.each([
    ['backup-test-failed', 'backup-verify-failed'],
    ['backup-test-failed', 'backup-verify-*'],
    ['mount-not-backed-up', 'system-*'],
    ['ha-may-not-start', 'ha-move-failing'],
  ] as const)('%s still reaches a channel for %s, but no silence of its former kind hides it', (kind, pattern) => {
    const alert = of(news({ kind, severity: 'warning', incident: 'guest/1/x' }));
    expect(to([route({ ...at('s'), kinds: [pattern] })], alert)).toEqual(['s']);
    const silenceOf = (silenced: NewsKind) =>
      expectedReason(alert, [{ source: 'silence', kind: silenced, reason: '' }]);
    expect(kindWithFormerName(kind).filter(silenceOf)).toEqual([kind]);
  });

  test('an error that matches no channel goes to the first one, and a warning to none', () => {
    const rules = ['r', 'second'].map((name) => route({ ...at(name), kinds: ['replication-*'] }));
    expect(to(rules)).toEqual(['r']);
    expect(to(rules, of(news({ kind: 'storage-full', severity: 'warning', incident: 'storage/a' })))).toEqual([]);
  });

  test('mentions apply to every alert of a channel, and mentionAdmins only to critical ones', () => {
    const onCall = route({ mentions: ['S1'], mentionAdmins: true });
    const mentioned = (severity: AlertRoute['severity']) =>
      withRouteMentions({ title: 'Down', tone: 'bad' }, onCall, severity, () => ['U1']).mentions;
    expect([mentioned('error'), mentioned('critical')]).toEqual([['S1'], ['S1', 'U1']]);
  });

  test('a guest that cannot be looked up just now reaches every channel that filters by tags or pools', () => {
    // A warning, since an error that matches no channel goes to the first one anyway.
    const late = of(news({ kind: 'backup-failed', severity: 'warning', incident: 'backup/1', guest: { vmid: 103 } }));
    const routes = [route({ ...at('dev'), tags: ['dev'] }), route({ ...at('db'), pools: ['db'] })];
    expect(to(routes, late)).toEqual([]);
    expect(routesForIncident(routes, late, () => undefined)).toEqual(routes);
  });
});
