import { describe, expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { drawnCard, withWording } from '../../../support/fakes/wording.ts';
import { cardContext } from '../failover/failover-samples.ts';
import { after, critical, deadSwitch, leg, trouble } from '../grouping/system-news.ts';

const titles = (all: readonly Incident[]) => all.map((one) => drawnCard(one, cardContext).title);

test('a dead switch is one card: the cause, a line for each system, one step, and a button to the network', () => {
  const link: News = { ...leg('ovh1'), kind: 'link-down', incident: 'link/1', ...worded('Link 1 DOWN'), facts: {} };
  const all = after([link, ...deadSwitch]);
  expect(titles(all)).toEqual(['Likely the network: bond0 on ovh1 is DOWN, and 15 more problems']);
  const { lines, table } = drawnCard(all[0]!, cardContext);
  expect(lines).toEqual([
    'These began together. Likely cause: a switch or line that ovh1, ovh2, ovh3 share.',
    'bond0 on ovh1 is DOWN (and 2 more). No spare for bond0.',
    'wg0 on ovh1 is DOWN (and 2 more). No spare for wg0.',
    'Link 1 DOWN.',
    'osd on ovh1 is DOWN (and 2 more). No spare for osd.',
    'path on ovh1 is DOWN (and 2 more). No spare for path.',
    'kubelet on ovh1 is DOWN (and 2 more). No spare for kubelet.',
    'Next: check that switch or line first. Do not reboot nodes or replace disks for this.',
  ]);
  expect(table?.rows).toHaveLength(16);
  expect(incidentOffers(all[0]!, cardContext, () => true)[0]).toMatchObject({
    command: 'system show',
    options: { system: 'network' },
  });
});

test('a cut tunnel is the cause of what lies behind it', () => {
  const all = after([trouble('ceph', 'osd', 'ovh3'), trouble('vpn', 'wg0', 'ovh3')]);
  expect(titles(all)).toEqual(['Likely the VPN: wg0 on ovh3 is DOWN, and 1 more problem']);
});

test('a cut site link is the cause, also of a disk on one node', () => {
  const link = withWording({
    ...critical(leg('')),
    node: undefined,
    incident: 'network/sites',
    text: 'Site link CUT\nNext: call.',
  });
  const all = after([link, trouble('ceph', 'osd', 'ovh3')]);
  expect(titles(all)).toEqual(['Site link CUT, and 1 more problem']);
  expect(drawnCard(all[0]!, cardContext).lines?.at(-1)).toContain('Next: check the line between the sites');
});

describe('a share that hangs on every node', () => {
  const share = { ...trouble('share', 'nas', 'all', { nature: 'wire', everywhere: true }), node: undefined };
  const onlyLeg = trouble('network', 'bond0', 'ovh1', { nature: 'wire', local: true });

  test('is not blamed on the leg of one node', () => {
    expect(after([share, onlyLeg])).toHaveLength(2);
    expect(after([onlyLeg, share])).toHaveLength(2);
    expect(titles(after([onlyLeg, trouble('san', 'path', 'ovh1'), share])).join()).not.toContain('Likely');
  });

  test('keeps its step in the Details of a dead switch', () => {
    const all = after([share, ...deadSwitch]);
    expect(all.map((one) => drawnCard(one, cardContext).details?.[0])).toEqual(['Then: repair nas.']);
  });
});

test('two disks blame no network, and each says what it means and needs', () => {
  const [both] = after([trouble('ceph', 'osd.1', 'ovh1'), trouble('ceph', 'osd.2', 'ovh1')]);
  expect(drawnCard(both!, cardContext).lines).toEqual([
    'osd.1 on ovh1 is DOWN. No spare for osd.1.',
    'osd.2 on ovh1 is DOWN. No spare for osd.2.',
    'Next: repair osd.1.',
  ]);
  expect(drawnCard(both!, cardContext).details).toContain('Next: repair osd.2.');
});

test('problems that say the same at length are told once, and the table names each', () => {
  const title = (node: string) => `The second leg of the bond that carries the storage is DOWN on ${node}`;
  const legs = ['ovh1', 'ovh2'].map((node) => ({ ...leg(node), ...worded(title(node), ['One leg is left.']) }));
  const { lines, details, table } = drawnCard(after(legs)[0]!, cardContext);
  expect(lines?.slice(1, -1)).toEqual([`${title('ovh1')} (and 1 more). One leg is left.`]);
  expect(table?.rows).toEqual([
    ['bond0 on ovh1', title('ovh1')],
    ['bond0 on ovh2', 'like bond0 on ovh1'],
  ]);
  expect(details).toContain(`${title('ovh2')}. One leg is left.`);
});
