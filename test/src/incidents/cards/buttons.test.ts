import { expect, test } from 'vitest';
import { ACKNOWLEDGE_LABEL } from '../../../../src/core/text/common-words.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { cardContext, news, of } from '../failover/failover-samples.ts';

test.each([
  ['storage-offline', { reason: '', for: '', regular: '' }],
  ['not-monitored', { reason: '', for: '', regular: '' }],
  ['backup-aborted', { reason: '' }],
] as const)(
  'an alert about %s can be acknowledged, snoozed or called expected, whose form asks for %o',
  (kind, asked) => {
    const alert = of(news({ kind, incident: 'storage/nas' }));
    expect(incidentOffers(alert, cardContext, (name) => name.startsWith('alert '))).toEqual([
      { label: ACKNOWLEDGE_LABEL, command: 'alert ack', options: { id: alert.id } },
      { label: 'Snooze 1 h…', command: 'alert snooze', options: { id: alert.id, for: '1h', reason: '' } },
      {
        label: 'Snooze until morning…',
        command: 'alert snooze',
        options: { id: alert.id, for: 'morning', reason: '' },
      },
      { label: 'This is expected…', command: 'alert silence', options: { id: alert.id, ...asked } },
    ]);
  },
);
