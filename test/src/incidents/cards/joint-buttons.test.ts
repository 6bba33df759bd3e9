import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { offersFromDetectors } from '../../../../src/incidents/cards/buttons.ts';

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
