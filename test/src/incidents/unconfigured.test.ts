import { expect, test } from 'vitest';
import { endsOfUnconfigured } from '../../../src/incidents/unconfigured.ts';
import { news, of, T } from './failover/failover-samples.ts';

test.each([
  ['ends when its cluster has left the config', {}, ['no longer in the config']],
  ['ends when monitoring is switched off', { off: { watch: { enabled: false } } }, ['is switched off']],
  ['stays while its cluster is monitored', { off: { watch: { enabled: true } } }, []],
])('an alert %s', (_, clusters, reasons) => {
  const ends = endsOfUnconfigured({ clusters } as never, [of(news({ phase: 'opens' }))], T);
  expect(ends).toMatchObject(reasons.map((reason) => ({ phase: 'ends', text: expect.stringContaining(reason) })));
});
