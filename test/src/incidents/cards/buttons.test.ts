import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { backupTestOffer } from '../../../../src/core/backups/usable-backups.ts';
import { ACKNOWLEDGE_LABEL } from '../../../../src/core/text/common-words.ts';
import { incidentOffers, offersFromDetectors } from '../../../../src/incidents/cards/buttons.ts';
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

test('beside a full storage, the buttons of a third command are in Details', () => {
  const facts = { storage: 'pbs' };
  const guests = [{ vmid: 103, result: 'failed', error: 'timeout' } as const];
  const full = news({ kind: 'storage-full', incident: 'storage/pbs', facts });
  const members = [
    full,
    news({ kind: 'backup-failed', incident: 'backup/nightly', facts, guests }),
    { ...news({ kind: 'backup-too-old', incident: 'backup-age' }), offers: [backupTestOffer(104)] },
  ];
  const alert = { ...of(full), news: members };
  const buttons = incidentOffers(alert, cardContext, (name) => !name.startsWith('alert '));
  expect(buttons.map(({ command, isInDetails }) => [command, isInDetails])).toEqual([
    ['backup test', true],
    ['storage space', undefined],
    ['backup run', undefined],
  ]);
});

const lacking = (vmid: string, target: string) =>
  ({
    offers: [{ label: `Replicate ${vmid}`, command: 'replication add', options: { vmid, target } }],
  }) as unknown as News;

test('guests that lack a replica on the same node share a button', () => {
  const open = [lacking('101', 'pve3'), lacking('102', 'pve1'), lacking('103', 'pve3'), lacking('104', 'pve3')];
  expect(offersFromDetectors(open).map(({ label, options }) => [label, options])).toEqual([
    ['Replicate 3 guests to pve3', { vmid: '101,103,104', target: 'pve3' }],
    ['Replicate 102', { vmid: '102', target: 'pve1' }],
  ]);
});

test.each([
  ['free-space', 'primary'],
  ['read-log', undefined],
  ['check-pool', undefined],
])('where the step after a failed replication is %s, the style of its button is %s', (id, style) => {
  const advice = { id, says: 'do that.', needs: [] };
  const alert = of(news({ kind: 'replication-failed', incident: 'replication/103-0', jobId: '103-0', advice }));
  const buttons = incidentOffers(alert, cardContext, (name) => name === 'replication run');
  expect(buttons.map((button) => [button.isInDetails, button.style])).toEqual([[undefined, style]]);
});
