import { expect, test } from 'vitest';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import type { Defaults } from '../../src/core/site/house-rules.ts';
import type { Grant } from '../../src/core/store/kept-records.ts';
import { defaults } from '../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../support/commands/command-cases.ts';
import { card } from '../support/commands/fake-cluster-reader.ts';
import { fakeGrant, withGrants } from '../support/commands/fake-grants.ts';
import { all, answering, around, type Given, guest, hidden, off, ssh, underHa, world } from '../support/commands/scenario.ts';

const RIGHTS = 'VM.Audit VM.Allocate VM.Config.Options VM.Config.Network SDN.Use Pool.Audit Pool.Allocate'.split(' ');
const without =
  (right: string, path = '/'): Given =>
  ({ world }) => {
    world.permissions[path] = RIGHTS.filter((other) => other !== right);
  };
const lacks = (right: string, path: string) => ({ refused: 'no-privilege', why: new RegExp(`${right} on ${path}$`) });
const setting =
  (key: string, now: string | undefined, next?: string): Given =>
  ({ world }) => {
    world.settings = { 103: { ...world.settings?.[103], [key]: { now, next } } };
  };
const usual = all(typed({ vmid: '103' }), world({ permissions: { '/': RIGHTS } }));
const UNCHANGED = { refused: 'conflict', why: /already/ };
const PLANNED = { refused: false };
const stopped = guest(103, { status: 'stopped' });

// biome-ignore format: this is a table
test.each<Row>([
  ['needs a setting', { refused: 'bad-input' }],
  ['needs the node of the guest', { refused: 'unavailable', what: /not changed/ }, typed({ tags: 'a' }), off('ovh1')],
  ['is tied to this very guest', { intent: { node: 'ovh1' }, target: { identity: 'BC:24:11:00:01:03', protected: false }, reserves: [], dangers: [] }, typed({ tags: 'a' })],
  ['does not need that right for a pool', PLANNED, typed({ pool: 'web' }), without('VM.Config.Options')],
  ['shows a single change as the summary', { title: /^Change tags of/, preview: { summary: /added: a$/, lines: [] }, result: { lines: [/added: a$/], offers: undefined } }, typed({ tags: 'a' })],
  ['switches it off for a stopped guest without a danger', { sent: [{ onboot: '0' }], steps: [{ call: { replaces: { value: '1' } } }], dangers: [] }, typed({ onboot: 'no' }), stopped],
  ['says that HA ignores it', { preview: { lines: [/^HA: .*ignores/] } }, typed({ onboot: 'no' }), underHa(103)],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

test('set shows several changes as equals', () =>
  expectPlan(
    'set',
    {
      title: /tags, start at boot and pool/,
      preview: { lines: [/added/, /boot: yes → no/, /none → web/, /rights/] },
      result: { lines: [/added/, /boot/, /Pool/] },
    },
    usual,
    typed({ tags: 'a', onboot: 'no', pool: 'web' }),
  ));

test('set switches the start at boot on without a danger', () =>
  expectPlan(
    'set',
    {
      sent: [{ onboot: '1' }],
      steps: [{ call: { replaces: { value: '0' } } }],
      dangers: [],
      facts: [],
      preview: { summary: /yes$/ },
    },
    usual,
    typed({ onboot: 'yes' }),
    guest(103, { onboot: false }),
  ));

const tags = (old: string, edit: string) => all(setting('tags', old), typed({ tags: edit }));

// biome-ignore format: this is a table
test.each<Row>([
  ['keeps the order of tags, and shows them sorted', { sent: [{ tags: 'z;y;x;a' }], preview: { details: [/: a, x, y, z$/] } }, tags('z, y x;', 'a')],
  ['says that no tag is left', { facts: [/none$/], result: { lines: [/removed: a$/] } }, tags('a', '-a')],
  ['swaps one tag for another', { intent: { tags: { added: ['b'], removed: ['a'] } } }, tags('a', 'b,-a')],
  ['offers the tags that can be removed', { refused: 'not-found', next: /a, b$/ }, tags('a;b', '-c')],
  ['says so if there are none', { refused: 'not-found', next: /no tags/ }, tags('', '-c')],
  ['asks for the reason of an exception', { refused: 'bad-input', next: /reason:…/ }, tags('', 'except-swap')],
  ['refuses a registered tag', { refused: 'no-privilege' }, tags('', 'paid'), world({ tagRules: { registered: ['paid'] } })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

const notes = (description: string, edit: string) => all(guest(103, { description }), typed({ notes: edit }));

// biome-ignore format: this is a table
test.each<Row>([
  ['writes the first notes without a danger', { sent: [{ description: 'a' }], dangers: [], preview: { summary: /^Notes: .?a/ } }, notes('', 'a')],
  ['counts the deleted lines that have text', { risks: [{ says: /2 lines/ }], preview: { summary: 'Notes: none' } }, notes('one\n  \n\ntwo', 'none')],
  ['adds what is only part of a line', { sent: [{ description: 'abc\n\nb' }], preview: { summary: /^Added/ } }, notes('abc', '+b')],
  ['does not add a line twice', UNCHANGED, notes('a\nb\nc', '+b')],
  ['takes notes of 8192 characters', PLANNED, notes('x'.repeat(8189), '+y')],
  ['refuses one more', { refused: 'bad-input' }, notes('x'.repeat(8190), '+y')],
  ['refuses a line of the bot', { refused: 'bad-input' }, notes('', 'bascule:r-2')],
  ['refuses old notes that the undo would change', { refused: 'conflict', why: /braces/ }, notes('{stamp}', 'a')],
  ['shows notes on one line', { preview: { summary: /a b/ } }, notes('', 'a\n\nb')],
  ['shows 60 characters once', { preview: { summary: /x{60}/, details: undefined } }, notes('', 'x'.repeat(60))],
  ['shows longer notes whole in the details', { preview: { summary: /…/, details: [/x{61}/] } }, notes('', 'x'.repeat(61))],
  ['does so beside another change too', { preview: { details: [/x{61}/] } }, notes('', 'x'.repeat(61)), typed({ onboot: 'no' })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

const pool = (from: string | undefined, to: string) => all(guest(103, { pool: from }), typed({ pool: to }));
const movesTo = (to: string) => ({ intent: { pool: { to } } });
const elevenPools = all(...[...'kjihgfedcba'].map((name, index) => guest(300 + index, { pool: name })));

// biome-ignore format: this is a table
test.each<Row>([
  ['leaves a pool', { dangers: [], preview: { summary: /web → none$/, lines: [/rights/] } }, pool('web', 'None')],
  ['takes a pool whose name begins with none', movesTo('nonessential'), pool('web', 'nonessential'), world({ pools: ['nonessential'] })],
  ['takes a pool whose name ends with none', movesTo('ha-none'), pool('web', 'ha-none'), world({ pools: ['ha-none'] })],
  ['prefers the pool that is spelt as typed', movesTo('Web'), pool(undefined, 'Web'), world({ pools: ['web', 'Web'] })],
  ['has no pool to leave', UNCHANGED, pool(undefined, 'none')],
  ['does not claim that where pools are hidden', lacks('Pool.Audit', '/pool'), pool(undefined, 'none'), without('Pool.Audit', '/pool')],
  ['leaves a known pool without seeing all', PLANNED, pool('web', 'none'), without('Pool.Audit')],
  ['joins a known pool without seeing all', PLANNED, pool(undefined, 'web'), without('Pool.Audit')],
  ['needs the right on the old pool', lacks('Pool.Allocate', '/pool/web'), pool('web', 'data'), without('Pool.Allocate', '/pool/web')],
  ['needs that right on no other pool', PLANNED, pool(undefined, 'web'), without('Pool.Allocate'), without('SDN.Use', '/pool/web')],
  ['needs the right to move the guest', lacks('VM.Allocate', '/vms/103'), pool('web', 'data'), without('VM.Allocate')],
  ['warns if the token loses sight of the guest', { dangers: ['leaves-token'] }, pool('web', 'data'), without('VM.Audit')],
  ['does not warn if it sees the new pool', { dangers: [] }, pool('web', 'data'), without('VM.Audit'), without('SDN.Use', '/pool/data')],
  ['does not warn if it sees all guests', { dangers: [] }, pool('web', 'data'), without('VM.Audit'), without('SDN.Use', '/vms')],
  ['does not warn if it saw the guest without a pool', { dangers: [] }, pool(undefined, 'data'), without('VM.Audit')],
  ['does not deny a pool that it cannot see', lacks('Pool.Audit', '/pool/x'), pool('web', 'x'), without('Pool.Audit')],
  ['offers the first ten pools', { refused: 'not-found', next: /as a, b, .* j, or/ }, pool(undefined, 'x'), elevenPools],
  ['offers no pool of a hidden guest', { next: /^create/ }, pool(undefined, 'x'), guest(110, { pool: 'web' }), hidden(110)],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

const [OLD, NEW] = ['10.1.0.103', '10.1.0.240'];
const V4 = `ip=${OLD}/24,gw=10.1.0.1`;
const BOTH = `${V4},ip6=fd00::3/64,gw6=fd00::1`;
function net(rest: string, bridge = 'vmbr0'): Given {
  const net0 = `name=eth0,bridge=${bridge},${rest}`;
  return all(setting('net0', net0), guest(103, { networks: parseGuestSetup({ net0 }).networks }));
}
const moved = typed({ address: NEW });
const newGateway = typed({ gateway: '10.1.0.2' });
const shown = (from: string, to: string) => ({ preview: { summary: `Address: ${from} → ${to}` } });
const config = (parts: Partial<Defaults>) => around({ defaults: { ...defaults, ...parts } });
const ct = (parts: Partial<Defaults['ct']>) => config({ ct: { ...defaults.ct, ...parts } });
const proxyIn = (vmid: number) =>
  config({ proxy: { vmid, template: { text: '', sha256: '', https: true }, addresses: [] } });
function sites(...targets: [address: string, guest?: number][]): Given {
  const common = { port: 80, marker: '', https: true, edited: false };
  const list = targets.map(([address, guest], index) => ({
    ...common,
    domain: `s${index}.example.org`,
    address,
    guest,
  }));
  return all(proxyIn(117), ssh({ webSites: async () => ({ sites: list, names: [] }) }));
}
function access(address: string, more: Partial<Grant> = {}): Given {
  const grant = fakeGrant(103, { jump: { node: 'ovh1', account: 'jump', address }, until: undefined, ...more });
  return around({ kept: withGrants([grant], []).kept });
}
const leased = all(
  net('ip=dhcp,ip6=dhcp'),
  answering({ containerInterfaces: async () => [{ name: 'eth0', addresses: ['10.1.0.77/24', 'fd00::77/64'] }] }),
);
const NO_CARD = { refused: 'conflict', why: /no network card/ };
const AWAITS_NOTHING = { steps: [expect.not.objectContaining({ settle: expect.anything() })] };

// biome-ignore format: this is a table
test.each<Row>([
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

// biome-ignore format: this is a table
test.each<Row>([
  ['counts sites without a guest, and offers three', { result: { offers: [{}, {}, {}] } }, sites([OLD], [OLD], [OLD], [OLD])],
  ['takes an address to which its own site leads', { dangers: [] }, sites([NEW, 103])],
  ['warns of one to which another site leads', { dangers: ['address-still-routed'] }, sites([NEW, 110])],
  ['does not miss the sites of the stopped proxy itself', { dangers: expect.not.arrayContaining(['sites-unread']) }, proxyIn(103)],
  ['names who loses the way through the jump host', { risks: [{ code: 'jump-left', items: ['alice'] }] }, access(OLD)],
  ['takes an address to which its own access leads', { dangers: [] }, access(NEW)],
  ['warns of one to which other access leads', { dangers: ['address-still-routed'] }, access(NEW, { vmid: 110 })],
  ['ignores access in another cluster', { dangers: [] }, access(OLD, { cluster: 'lab' })],
  ['ignores access that has ended', { dangers: [] }, access(OLD, { until: '20260101T000000Z' })],
  ['ignores access without the jump host', { dangers: [] }, access(OLD, { jump: undefined })],
  ['warns if the guest is one of the DNS servers', { dangers: ['nameserver-left'] }, ct({ nameserver: `10.1.0.53 ${OLD}` })],
  ['does without a DNS server', { dangers: [] }, ct({ nameserver: undefined })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, net(V4), stopped, moved, ...given));

test('set offers to update a site of the old address', () =>
  expectPlan(
    'set',
    {
      dangers: ['sites-left'],
      result: {
        lines: [/^Address/, /s0.example.org/],
        offers: [{ options: { domain: 's0.example.org', vmid: '103', port: '80' } }],
      },
    },
    usual,
    net(V4),
    stopped,
    moved,
    sites([OLD, 103]),
  ));
