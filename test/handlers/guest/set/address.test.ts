import { describe, expect, test } from 'vitest';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { all, answering, guest, vmHas, world } from '../../../support/commands/scenario.ts';
import {
  actions,
  CARD,
  codes,
  moved,
  NEW,
  net,
  OLD,
  type Options,
  PLANNED,
  plan,
  refusal,
  sent,
  setting,
  stopped,
  UNCHANGED,
  usual,
  V4,
  worldWith,
} from './cases.ts';

const BOTH = `${V4},ip6=fd00::3/64,gw6=fd00::1`;
const newGateway = typed({ gateway: '10.1.0.2' });
const shown = (from: string, to: string) => ({ preview: { summary: `Address: ${from} → ${to}` } });
const leased = all(
  net('ip=dhcp,ip6=dhcp'),
  answering({ containerInterfaces: async () => [{ name: 'eth0', addresses: ['10.1.0.77/24', 'fd00::77/64'] }] }),
);
const NO_CARD = { refused: 'conflict', why: /no network card/ };
const AWAITS_NOTHING = { steps: [expect.not.objectContaining({ settle: expect.anything() })] };

// biome-ignore format: this is a table
test.each<Row>([
  ['gives a VM its address through cloud-init', { sent: [{ ipconfig0: /^ip=10.1.0.240/ }] }, moved, typed({ vmid: '200' }), vmHas({ net0: 'virtio,bridge=vmbr0', ide2: 'local-zfs:vm-200-cloudinit,media=cdrom' })],
  ['gives none to a VM whose network comes from a snippet', { why: /network settings from a snippet \(cicustom\)/ }, moved, typed({ vmid: '200' }), vmHas({ net0: 'virtio,bridge=vmbr0', ide2: 'local-zfs:vm-200-cloudinit,media=cdrom', cicustom: 'network=local:snippets/net.yaml' })],
  ['needs a network card', NO_CARD, moved, world({ settings: {} })],
  ['needs it on a bridge', NO_CARD, moved, setting('net0', 'name=eth0')],
  ['takes a container of a known system', PLANNED, moved, setting('ostype', 'debian')],
  ['takes an unmanaged one whose host manages the card', PLANNED, moved, setting('ostype', 'unmanaged'), net(`${V4},host-managed=1`)],
  ['does not name a gateway that stays', { ...shown(`${OLD}/24`, `${NEW}/24`), intent: { address: `${NEW}/24`, sites: [] } }, moved],
  ['names a gateway that changes', { ...shown(`${OLD}/24 via 10.1.0.1`, `${OLD}/24 via 10.1.0.2`), facts: [], intent: { sites: [] } }, newGateway],
  ['removes IPv4 where IPv6 stays', { ...shown(`${OLD}/24 via 10.1.0.1`, 'none'), intent: { address: 'none' }, dangers: ['connections-break'] }, net(BOTH), typed({ address: 'none' })],
  ['does not remove the last address', { refused: 'bad-input' }, typed({ address: 'none' })],
  ['keeps the prefix and gateway of IPv6', { sent: [{ net0: /ip6=fd00::4\/64,gw6=fd00::1$/ }], dangers: ['connections-break'] }, net(BOTH), typed({ address6: 'fd00::4' })],
  ['changes only the gateway of IPv6', { sent: [{ net0: /ip6=fd00::3\/64,gw6=fd00::2$/ }], dangers: [] }, net(BOTH), typed({ gateway6: 'fd00::2' })],
  ['prefers the prefix and gateway of the card to the config', { sent: [{ net0: /240\/16,gw=10.1.0.9$/ }] }, net(`ip=${OLD}/16,gw=10.1.0.9`), moved],
  ['adds no gateway to a card without one', { sent: [{ net0: /240\/24$/ }] }, net(`ip=${OLD}/24`), moved],
  ['takes both from the config for a first address', { sent: [{ net0: /240\/24,gw=10.1.0.1$/ }], dangers: [] }, net('ip=manual'), moved],
  ['does not take them from the config of another network', { why: /prefix length/ }, net('ip=manual', 'vmbr1'), moved],
  ['gives no gateway to a card that is set by hand', { refused: 'bad-input' }, net('ip=manual'), newGateway],
  ['gives no gateway to a card without an address', { refused: 'bad-input' }, net('ip6=auto'), newGateway],
  ['refuses its own address if another guest has it too', { refused: 'conflict' }, guest(110, { networks: [card(`${OLD}/24`)] }), newGateway],
  ['neither warns nor waits for a stopped container', { dangers: [], ...AWAITS_NOTHING }, moved, stopped],
  ['warns if one of two addresses is lost', { dangers: ['connections-break'] }, moved, typed({ address6: 'auto' })],
  ['needs a reboot if one of two turns to DHCP', { dangers: ['needs-reboot'] }, moved, typed({ address6: 'dhcp' })],
  ['needs a reboot if one of two leaves DHCP', { dangers: ['needs-reboot'] }, net('ip=dhcp'), moved, typed({ address6: 'auto' })],
  ['needs none where DHCP stays', { dangers: [] }, net('ip=dhcp'), typed({ address: 'dhcp', address6: 'auto' })],
  ['needs none where the host starts DHCP', { dangers: ['connections-break'] }, net(`${V4},host-managed=1`), typed({ address: 'dhcp' })],
  ['needs none where the host ends DHCP', { dangers: [] }, net('ip=dhcp,host-managed=1'), moved],
  ['names the fixed IPv6 address that is left', { facts: [/use fd00::3$/] }, net(BOTH), typed({ address6: 'none' })],
  ['sees no change in a card that is set as typed', UNCHANGED, net(BOTH), typed({ address6: 'FD00::3' })],
  ['names the leased IPv4 address that is left', { facts: expect.arrayContaining([expect.stringMatching(/use 10.1.0.77$/)]) }, leased, moved],
  ['names the leased IPv6 address that is left', { facts: [/use fd00::77$/] }, leased, typed({ address6: 'none' })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, net(V4), ...given));

const DHCP_CARD = CARD.replace('gw=10.1.0.1,', '').replace('10.1.0.103/24', 'dhcp');

describe('an address', () => {
  test('set gives a running container its new address at once, needs an approval, and reserves the address', async () => {
    const made = await plan({ address: '10.1.0.240' });
    expect(sent(made)).toEqual([{ net0: CARD.replace('0.103/', '0.240/') }]);
    expect([codes(made), actions(made)]).toEqual([['connections-break'], ['guest.set disruptive']]);
    expect(made.reserves).toEqual(['address/off/10.1.0.240']);
    expect(made.steps[0]?.settle?.probe).toMatchObject({ kind: 'ct-has-address', cidr: '10.1.0.240/24' });
  });

  test.each<[Options, string, string, string[]]>([
    [{ gateway: '10.1.0.2' }, CARD, CARD.replace('gw=10.1.0.1', 'gw=10.1.0.2'), []],
    [{ address: 'dhcp' }, CARD, DHCP_CARD, ['needs-reboot']],
    [
      { address: '10.1.0.240' },
      DHCP_CARD,
      `${DHCP_CARD.replace('dhcp', '10.1.0.240/24')},gw=10.1.0.1`,
      ['needs-reboot'],
    ],
    [{ address6: 'auto' }, CARD, `${CARD},ip6=auto`, []],
  ])('set %j on %s needs a reboot only for a switch to or from dhcp', async (options, before, net0, dangers) => {
    const made = await plan(options, worldWith({}, {}, before));
    expect([sent(made), codes(made)]).toEqual([[{ net0 }], dangers]);
  });

  test.each<[Options, string]>([
    [{ address: '10.1.0.110' }, 'taken by guest 110'],
    [{ address: '10.1.0.1' }, 'is the gateway'],
    [{ address: '10.9.0.5' }, 'lacks its prefix length'],
    [{ address: '10.9.0.5/24' }, 'knows no gateway'],
    [{ address: 'none' }, 'no address at all'],
    [{ address: '10.1.0.240', vmid: '200' }, 'no network card'],
  ])('%j is refused: %s', async (options, why) => expect((await refusal(options)).why).toContain(why));

  test('is refused while another request has it, a change of the card is pending, or Proxmox would not write it', async () => {
    const address = '10.1.0.240';
    expect((await refusal({ address }, worldWith(), { reserved: [`address/off/${address}`] })).why).toContain(
      'reserved',
    );
    const pending = { 103: { net0: { now: CARD, next: DHCP_CARD } } };
    expect((await refusal({ address }, worldWith({}, { settings: pending }))).why).toContain('pending');
    const unmanaged = { 103: { net0: { now: CARD }, ostype: { now: 'unmanaged' } } };
    expect((await refusal({ address }, worldWith({}, { settings: unmanaged }))).why).toContain('unmanaged');
  });
});
