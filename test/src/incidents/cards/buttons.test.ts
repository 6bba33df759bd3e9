import { expect, test } from 'vitest';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';

test.each([
  ['storage-offline', { reason: '', for: '' }],
  ['backup-aborted', { reason: '' }],
] as const)('an alert about %s can be called expected, and its form asks for %o', (kind, asked) => {
  const alert = of(news({ kind }));
  expect(incidentOffers(alert, cardContext, (name) => name === 'alert silence')).toEqual([
    { label: 'This is expected…', command: 'alert silence', options: { id: alert.id, ...asked } },
  ]);
});
