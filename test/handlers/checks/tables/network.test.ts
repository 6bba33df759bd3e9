import { test } from 'vitest';
import { gatewayCheck } from '../../../../handlers/checks/gateway.ts';
import { leavesGatewayCheck } from '../../../../handlers/checks/leaves-gateway.ts';
import { sameAddressCheck } from '../../../../handlers/checks/same-address.ts';
import { wayInCheck } from '../../../../handlers/checks/way-in.ts';
import type { NetworkCard } from '../../../../src/core/cluster/cluster.ts';
import { startStep, stopStep } from '../../../../src/core/operations/guest/power.ts';
import { addToHaCall, haStep } from '../../../../src/core/operations/ha.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import { BOT, defaults } from '../../../support/commands/call-command.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import {
  configure,
  create,
  destroy,
  empty,
  ha,
  move,
  powerOff,
  reboot,
  recover,
  replace,
  restore,
  rollback,
  start,
  stop,
} from '../sample-changes.ts';
import { action, expectFindings, fact, NOTHING, type Row, risk } from '../findings.ts';
import {
  all,
  answering,
  around,
  failure,
  guest,
  hidden,
  manyGuests,
  off,
  otherRun,
  planWith,
  ssh,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

/** Each container has the address 10.1.0.<vmid> on vmbr0, and the gateway 10.1.0.1. */
const wired = (vmid: number, parts: Partial<NetworkCard>) =>
  guest(vmid, { networks: [{ ...card(`10.1.0.${vmid}/24`), ...parts }] });
const behind103 = (parts: Partial<NetworkCard> = {}) => wired(117, { gateway: '10.1.0.103', ...parts });
const gatewayOn = (...nodes: string[]) =>
  world({ addresses: Object.fromEntries(nodes.map((name) => [name, ['10.1.0.1/24']])) });
const config = (parts: Partial<Defaults>) => around({ defaults: { ...defaults, ...parts } });
const knownAs = (address: string) =>
  world({ membership: { members: [{ name: 'ovh1', online: true, votes: 1, address }] } });
const goesDown = stop({ how: 'with-node' });
const CUTS_OFF = [risk('gateway', 103, '(10.1.0.103) of 117 wiki. Without it, that guest')];

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest that nobody routes through', stop(), NOTHING],
  ['names the guest behind it', stop(), CUTS_OFF, behind103()],
  ['knows that VLAN 1 is the network without a tag', stop(), CUTS_OFF, behind103({ tag: 1 })],
  ['does not count another VLAN', stop(), NOTHING, behind103({ tag: 2 })],
  ['does not count another bridge', stop(), NOTHING, behind103({ bridge: 'vmbr1' })],
  ['does not count a card that is unplugged', stop(), NOTHING, behind103({ linkDown: true })],
  ['does not count a stopped guest', stop(), NOTHING, behind103(), guest(117, { status: 'stopped' })],
  ['counts one whose state is unknown', stop(), CUTS_OFF, behind103(), guest(117, { status: 'unknown' })],
  ['does not count one that the plan stops too', [stop(), stop({ vmid: 117 })], NOTHING, behind103()],
  ['does not count the gateway itself', move(), NOTHING, wired(103, { gateway: '10.1.0.103' })],
  ['compares IPv6 in one spelling', stop(), [risk('gateway', 103, '(fd00::1)')], wired(103, { ip6: 'FD00:0::1/64' }), wired(117, { gateway6: 'fd00::0001' })],
  ['says that a move is only a pause', [move(), stop({ vmid: 110 })], [risk('gateway', 103, 'While it moves')], behind103()],
  ['says nothing of a VM that moves alive', move(), NOTHING, behind103(), guest(103, { type: 'qemu' })],
  ['says nothing where HA stops a stopped guest', ha({ does: ['interrupts'] }), NOTHING, behind103(), guest(103, { status: 'stopped' })],
  ['does not tell how many guests are hidden', stop(), [risk('gateway', 103, 'may not see', 'they reach')], behind103(), hidden(117)],
  ['names the guests elsewhere that use a node', [reboot(), goesDown], [risk('gateway', null, 'ovh1 is the gateway (10.1.0.1) of 117 wiki.')], gatewayOn('ovh1')],
  ['does not where their own node has that address too', [reboot(), goesDown], NOTHING, gatewayOn('ovh1', 'ovh2')],
  ['goes by the node that a guest moves to', [empty(), move({ target: 'ovh3' })], [risk('gateway', null, 'of 103 robotoff.')], gatewayOn('ovh1', 'ovh2')],
  ['does not warn where that node has it', [empty(), move()], NOTHING, gatewayOn('ovh1', 'ovh2')],
  ['warns where HA chooses, and one node lacks it', [empty(), move({ target: undefined })], [risk('gateway', null, '103')], gatewayOn('ovh1', 'ovh2', 'ovh3')],
  ['says which guests it could not read', stop(), [fact('1 guest on ovh2, which is unreachable, or of 1 guest that cannot be read')], off('ovh2'), unanswered('guestDetailFromConfig', 200)],
  // CT 117 and VM 200 run too.
  ['reads 200 guests for a guest', stop(), [fact('of 1 guest beyond')], manyGuests(199, { status: 'running', networks: [] })],
  ['reads 300 for a node', reboot(), [fact('of 1 guest beyond')], manyGuests(298, { status: 'running', networks: [] })],
  ['reads nobody for a guest without a fixed address', stop(), NOTHING, wired(103, { ip: 'dhcp' }), off('ovh2')],
  ['finds the address on a second card', stop(), CUTS_OFF, behind103(), guest(103, { networks: [card('dhcp'), card('10.1.0.103/24')] })],
  ['does not count a card without a bridge', stop(), NOTHING, wired(103, { bridge: undefined }), behind103({ bridge: undefined })],
  ['does not call it a pause where the guest is stopped too', [move(), stop()], CUTS_OFF, behind103()],
  ['calls it a pause beside the drain of another node', [move(), empty({ node: 'ovh4' })], [risk('gateway', 103, 'While it moves')], behind103()],
  ['warns where HA stops a running guest', ha({ does: ['interrupts'] }), CUTS_OFF, behind103()],
  ['warns of a stopped guest that is destroyed', destroy(), CUTS_OFF, behind103(), guest(103, { status: 'stopped' })],
  ['does not warn where HA chooses, and all nodes have it', [empty(), move({ target: undefined })], NOTHING, gatewayOn('ovh1', 'ovh2', 'ovh3', 'ovh4')],
  ['does not count a guest with another gateway than the node', reboot(), NOTHING, world({ addresses: { ovh1: ['10.1.0.2/24'] } })],
])('the check gateway %s', (_name, ...row) => expectFindings(gatewayCheck, ...row));

test('the check gateway falls back on the address by which the cluster knows a node', () =>
  expectFindings(
    gatewayCheck,
    reboot(),
    [risk('gateway', null, '103 robotoff and 117 wiki', 'they reach'), fact('addresses of ovh1 cannot be read')],
    knownAs('10.1.0.1'),
    unanswered('nodeAddresses'),
  ));

test('the check gateway reads those of that node first', () =>
  expectFindings(
    gatewayCheck,
    reboot(),
    [risk('gateway', null, 'of 2000 g2000.'), fact('beyond')],
    gatewayOn('ovh1'),
    manyGuests(300, { status: 'running', node: 'ovh2', networks: [] }),
    guest(2000, { status: 'running' }),
    wired(103, { gateway: undefined }),
    wired(117, { gateway: undefined }),
  ));

const byNode = (gateway: Record<string, string>) => config({ ct: { ...defaults.ct, gateway } });
const twoSites = byNode({ ovh1: '10.1.0.1', ovh2: '10.2.0.1', ovh3: '10.2.0.1' });
const oneSite = byNode({ ovh1: '10.1.0.1', ovh2: '10.1.0.1', ovh3: '10.1.0.1' });
const net0 = 'name=eth0,bridge=vmbr0,ip=10.1.0.103/24,gw=10.1.0.1';
const lostWith = (config: Record<string, string>) =>
  ssh({ lostGuest: async () => ({ quorate: true, member: false, config }) });
const leaves = (...words: string[]) => [risk('leaves-gateway', 103, ...words)];
const recoverVm = recover({ vmid: 200 });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a gateway that is no node', move(), NOTHING],
  ['warns a guest that leaves its gateway', move(), leaves('leaves ovh1', '(10.1.0.1)'), gatewayOn('ovh1')],
  ['does not where the target has that address too', move(), NOTHING, gatewayOn('ovh1', 'ovh2')],
  ['leaves a running guest of an emptied node to another check', [empty(), move()], NOTHING, gatewayOn('ovh1')],
  ['warns a stopped one', [empty(), move({ running: false })], leaves('leaves ovh1'), gatewayOn('ovh1')],
  ['warns where another node is emptied', [empty({ node: 'ovh4' }), move()], leaves('leaves ovh1'), gatewayOn('ovh1')],
  ['warns where the config names another gateway for the target', move(), leaves('10.1.0.1, but guests on ovh2 use 10.2.0.1', 'under Network'), twoSites],
  ['sends people to Cloud-Init for a VM', move(), leaves('under Cloud-Init'), twoSites, guest(103, { type: 'qemu' })],
  ['warns where it names none', move({ target: 'ovh4' }), leaves('none for ovh4'), twoSites],
  ['does not where it names the same', move(), NOTHING, oneSite],
  ['does not where the guest has one of its own', move(), NOTHING, twoSites, wired(103, { gateway: '10.1.0.9' })],
  ['warns where HA chooses among two sites', move({ target: undefined }), leaves('other nodes have other ones'), twoSites],
  ['does not where all nodes have the same', move({ target: undefined }), NOTHING, oneSite],
  ['warns a restored copy', restore({ node: 'ovh2', given: { net0 } }), [risk('leaves-gateway', 150, 'The copy keeps')], twoSites],
  ['warns a container that is recovered at another site', recover(), leaves('on ovh3 use 10.2.0.1'), twoSites, lostWith({ net0 })],
  ['warns one whose gateway is its failed node', recover(), leaves('which is ovh1'), knownAs('10.1.0.1'), lostWith({ net0 })],
  ['does not where that node has another address', recover(), NOTHING, knownAs('10.1.0.2'), lostWith({ net0 })],
  ['leaves unread settings to another check', recover(), NOTHING, twoSites, ssh({ lostGuest: async () => failure() })],
  ['warns a VM by the config alone', recoverVm, [risk('leaves-gateway', 200, '10.1.0.1, and those on ovh3 10.2.0.1')], twoSites],
  ['does not within one site', recoverVm, NOTHING, oneSite],
  ['does not where its old node had none', recover({ vmid: 200, from: 'ovh4' }), NOTHING, twoSites],
  ['goes by the address of the node that has failed', recover({ from: 'ovh2' }), NOTHING, knownAs('10.1.0.1'), lostWith({ net0 })],
  ['warns where that node only reboots', [reboot(), move()], leaves('leaves ovh1'), gatewayOn('ovh1')],
  ['does not take its address in the cluster from a node that the cluster does not list', recover({ from: 'ovh9' }), NOTHING, knownAs('10.1.0.1'), lostWith({ net0 })],
  ['knows the old node as the gateway by its address in the cluster', move(), leaves('leaves ovh1'), knownAs('10.1.0.1')],
  ['knows that where its interfaces cannot be read too', move(), leaves('leaves ovh1'), knownAs('10.1.0.1'), unanswered('nodeAddresses')],
  ['warns where HA chooses, and only some nodes have the address', move({ target: undefined }), leaves('leaves ovh1'), gatewayOn('ovh1', 'ovh2')],
  ['says nothing of a card that is disconnected', move(), NOTHING, twoSites, wired(103, { linkDown: true })],
  ['goes by the config for a running guest of an emptied node', [empty(), move()], leaves('on ovh2 use'), twoSites],
  ['says nothing of a new guest that is no copy', create({ node: 'ovh2', given: { net0 } }), NOTHING, twoSites],
  ['says nothing of one gateway for all nodes', move({ target: undefined }), NOTHING, config({ ct: { ...defaults.ct, gateway: '10.1.0.1' } })],
  ['warns a VM where the config names none for the target', recover({ vmid: 200, target: 'ovh4' }), [risk('leaves-gateway', 200, 'on ovh4 none')], twoSites],
  ['says nothing of guests that are not listed', [move({ vmid: 999 }), recover({ vmid: 999 })], NOTHING, twoSites],
])('the check leaves-gateway %s', (_name, ...row) => expectFindings(leavesGatewayCheck, ...row));

test('the check leaves-gateway warns of the gateway for IPv6', () =>
  expectFindings(
    leavesGatewayCheck,
    move(),
    leaves('fd00::1, but guests on ovh2 use fd00::2'),
    wired(103, { gateway6: 'fd00::1' }),
    config({ ct: { ...defaults.ct, gateway6: { ovh1: 'fd00::1', ovh2: 'fd00::2' } } }),
  ));

const bot = (parts: Partial<typeof BOT>) => around({ bot: { ...BOT, ...parts } });
const proxy = config({ proxy: { vmid: 103 } as Defaults['proxy'] });
const reboot2 = reboot({ node: 'ovh2' });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a guest or node that nobody comes in by', [stop({ vmid: 117 }), reboot2], NOTHING, proxy],
  ['names the jump host, in any case', reboot({ node: 'OVH1' }), [risk('jump-host', null, 'OVH1 is the jump host')]],
  ['names the reverse proxy', stop(), [risk('reverse-proxy', 103, 'without it')], proxy],
  ['says that its move is only a pause', move(), [risk('reverse-proxy', 103, 'while it moves')], proxy],
  ['knows the node of the bot by its name', reboot2, [risk('carries-bot', null, 'Bascule itself')], bot({ host: 'ovh2.example.org' })],
  ['knows its guest by a card', stop(), [risk('carries-bot', 103, 'Bascule itself')], bot({ macs: ['AA'] }), wired(103, { mac: 'AA' })],
  ['knows its database by name', stop(), [risk('carries-bot', 103, 'database')], bot({ database: 'robotoff.lan:5432/bascule' })],
  ['knows it by an IPv6 address', stop(), [risk('carries-bot', 103, 'database')], bot({ database: '[fd00::1]:5432/bascule' }), wired(103, { ip6: 'fd00::1/64' })],
  ['does not mistake another address for it', stop(), NOTHING, bot({ database: '10.1.0.10/bascule' })],
  ['knows the jump host of the bot by an address of the node', reboot2, [risk('jump-host', null, 'of Bascule')], config({ botJumpHost: '10.1.0.1' }), gatewayOn('ovh2')],
  ['says nothing of a VM that runs on while it moves', move(), NOTHING, proxy, guest(103, { type: 'qemu' })],
  ['names a VM that is stopped', stop(), [risk('reverse-proxy', 103)], proxy, guest(103, { type: 'qemu' })],
  ['says nothing where HA stops a guest that is off', ha({ does: ['interrupts'] }), NOTHING, proxy, guest(103, { status: 'stopped' })],
  ['calls a move a pause although another guest or a node goes down', [move(), stop({ vmid: 117 }), reboot2], [risk('reverse-proxy', 103, 'while it moves')], proxy],
  ['does not take a guest called undefined for a database', stop(), NOTHING, guest(103, { name: 'undefined' })],
  ['does not mistake another name for its database', stop(), NOTHING, bot({ database: 'wiki.lan:5432/bascule' })],
  ['says nothing of a node where there is no jump host', reboot(), NOTHING, config({ ssh: { ...defaults.ssh, jump: undefined } })],
  ['knows the jump host of the bot by the name of a node', reboot2, [risk('jump-host', null, 'of Bascule')], config({ botJumpHost: 'ovh2.example.org' })],
  ['says nothing of a guest that is not listed', ha({ vmid: 999, does: ['interrupts'] }), NOTHING],
])('the check way-in %s', (_name, ...row) => expectFindings(wayInCheck, ...row));

const twinOf = (vmid: number) => wired(110, { ip: `10.1.0.${vmid}/24` });
const start110 = start({ vmid: 110 });
const noRoutine = (vmid: number) => action('ct.start', 'disruptive', vmid);
const clash = (vmid: number, ...words: string[]) => [risk('same-address', vmid, ...words), noRoutine(vmid)];
const stopped117 = (onboot: boolean) => guest(117, { status: 'stopped', onboot });
const taken = [card('10.1.0.117/24')];
const takenCard = 'name=eth0,bridge=vmbr0,ip=10.1.0.117/24';
const copyOf = (vmid: number, original: number) =>
  guest(vmid, { networks: [card('manual')], description: `CT ${original} as of today, restored for Alice by Bascule` });
const manual = wired(117, { ip: 'manual' });
const notAtBoot = guest(110, { onboot: false });
const leases = answering({ containerInterfaces: async () => [{ name: 'eth0', addresses: ['10.1.0.117/24'] }] });
const vms = all(guest(110, { type: 'qemu' }), guest(117, { type: 'qemu' }));
const sameMac = all(wired(110, { mac: 'AA' }), wired(117, { mac: 'AA' }));
/** With the three others of `fourNodes` and the twin, these are four more than are read. */
const crowd = manyGuests(200, { networks: [] });
const LIKELY = {
  'its copy': { name: 'db-1-copy' },
  'a sibling': { name: 'db-2' },
  'a guest of its node': { node: 'ovh4' },
};

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of the address of a running guest', start110, clash(110, 'address 10.1.0.117 with CT 117 wiki, which runs')],
  ['says nothing of a free address', start110, NOTHING, twinOf(110)],
  ['warns of the same MAC address', start110, clash(110, 'MAC address AA'), wired(110, { mac: 'AA' }), wired(117, { mac: 'AA' })],
  ['says nothing of a guest that stays off', start110, NOTHING, stopped117(false)],
  ['warns of one that starts at boot', start110, clash(110, 'starts at boot'), stopped117(true)],
  ['warns of one that HA starts', start110, clash(110, 'HA starts'), stopped117(false), underHa(117)],
  ['warns of one that another run starts', start110, clash(110, 'another run starts'), stopped117(false), otherRun(startStep({ node: 'ovh2', type: 'lxc', vmid: 117, name: '' }))],
  ['does not where that run starts a third', start110, NOTHING, stopped117(false), otherRun(startStep({ node: 'ovh3', type: 'qemu', vmid: 200, name: '' }))],
  ['says that the boot of a node starts it', [reboot(), start110], clash(110, 'ovh1 starts CT 110')],
  ['says nothing of a guest that is only started again', stop({ vmid: 110, how: 'reboot' }), NOTHING, guest(110, { status: 'running' })],
  ['warns where its reboot takes up a pending address', stop({ how: 'reboot' }), clash(103), guest(103, { next: { ...parseGuestSetup({}), networks: taken } })],
  ['warns where Start at boot is set', configure({ vmid: 110, values: { onboot: '1' } }), clash(110), notAtBoot],
  ['warns where HA is to start it', ha({ vmid: 110, how: 'add' }), clash(110), notAtBoot],
  ['warns of a new guest that starts at boot', create({ given: { net0: takenCard, onboot: '1', hostname: 'shop' } }), clash(150, 'CT 150 shop')],
  ['says nothing of one that nobody starts', create({ given: { net0: takenCard } }), NOTHING],
  ['lets a restore give the card another address', replace({ given: { net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.9/24' } }), NOTHING],
  ['goes by the backup otherwise', replace(), clash(110)],
  ['goes by the snapshot for a rollback', rollback(), clash(103), world({ snapshotSetups: { 103: { networks: taken } } })],
  ['goes by what the target knows for a recovery', [recover(), start()], clash(103), lostWith({ net0: takenCard })],
  ['warns a copy that sets its address inside', start110, clash(110, 'as its original'), copyOf(110, 117), manual],
  ['warns its original', start110, clash(110, 'as its copy'), copyOf(117, 110), wired(110, { ip: 'manual' })],
  ['warns another copy', start110, clash(110, 'another copy'), copyOf(110, 150), copyOf(117, 150)],
  ['does not warn strangers that do so', start110, NOTHING, copyOf(110, 150), manual],
  ['does not warn a copy of a container with a fixed address', start110, NOTHING, copyOf(110, 117)],
  ['counts a guest whose own settings cannot be read', start110, [fact('1 guest, whose')], unanswered('guestDetail', 110)],
  ['counts the others that cannot be read', start110, [fact('2 guests')], off('ovh2', 'ovh3')],
  ['keeps a start that was approved as no routine so', start110, [noRoutine(110)], twinOf(110), around({ previous: planWith({ risks: [{ code: 'same-address', vmid: 110, says: '' }] }) })],
  ['does not for another danger', start110, NOTHING, twinOf(110), around({ previous: planWith({ risks: [{ code: 'gateway', vmid: 110, says: '' }] }) })],
  ['does not take an unread state of HA for none', start110, [fact('1 guest')], unanswered('haServices')],
  ['does not mind the same address on another network', start110, NOTHING, wired(117, { tag: 2 })],
  ['does not mind another MAC address', start110, NOTHING, wired(110, { mac: 'AA' }), wired(117, { mac: 'BB' })],
  ['warns of an address that a container got by DHCP', start110, clash(110, 'address 10.1.0.117'), wired(117, { ip: 'dhcp' }), leases],
  ['compares no leases for a guest that asks for one itself', start110, NOTHING, wired(110, { ip: 'dhcp' }), wired(117, { ip: 'dhcp' }), leases],
  ['counts only the guest with the clash as no routine', [start110, start({ vmid: 190 })], clash(110), guest(190)],
  ['does not count another run that stops that guest', start110, NOTHING, stopped117(false), otherRun(stopStep({ node: 'ovh2', type: 'lxc', vmid: 117, name: '' }))],
  ['warns a copy whose original cannot be read', start110, [risk('same-address', 110, 'may have the same address', 'CT 117'), fact('1 guest'), noRoutine(110)], copyOf(110, 117), off('ovh2')],
  ['blames no boot for a shutdown, or for that of another node', [powerOff(), reboot2, start110], [risk('same-address', 110, /^(?!.*boots)/), noRoutine(110)]],
  ['reads nobody for a guest without a network', start110, NOTHING, guest(110, { networks: [] }), off('ovh2')],
  ['does not warn a copy with a fixed address of its own', start110, NOTHING, copyOf(110, 117), twinOf(110), manual],
  ['warns the copy of a VM whose address Proxmox does not know', start110, [risk('same-address', 110, 'inside'), action('vm.start', 'disruptive', 110)], copyOf(110, 117), vms],
  ['warns it where that of its original is unknown', start110, [risk('same-address', 110, 'inside'), action('vm.start', 'disruptive', 110)], copyOf(110, 117), twinOf(110), manual, vms],
  ['does not where cloud-init sets the two apart', start110, NOTHING, copyOf(110, 117), twinOf(110), vms],
  ['does not take a container for the original of a VM', start110, NOTHING, copyOf(110, 117), guest(110, { type: 'qemu' })],
  ['warns of a rollback that HA starts', rollback({ vmid: 110 }), clash(110), notAtBoot, underHa(110)],
  ['says nothing of a rollback to the same address', [rollback({ vmid: 110 }), start110], NOTHING, notAtBoot, guest(110, { status: 'running' })],
  ['warns of that for a guest that was off', [rollback({ vmid: 110 }), start110], clash(110), notAtBoot],
  ['warns of the MAC address in a backup', replace(), clash(110, 'MAC address AA'), sameMac],
  ['does not where the restore makes a new one', replace({ given: { unique: '1' } }), NOTHING, sameMac],
  ['keeps the other cards of a backup', replace({ given: { net1: 'name=eth1,bridge=vmbr1' } }), clash(110)],
  ['does not keep the address of a container whose card is given anew', replace({ given: { net0: 'name=eth0,bridge=vmbr0' } }), NOTHING],
  ['finds a lease beside the second of two addresses', start110, clash(110), guest(110, { networks: [{ ...card('10.9.0.1/24'), bridge: 'vmbr1' }, ...taken] }), wired(117, { ip: 'dhcp' }), leases],
  ['warns where one of two changes has HA start it', [ha({ vmid: 110, how: 'add' }), stop({ vmid: 110, how: 'reboot' })], clash(110), notAtBoot],
  ['reads nobody for a guest whose only card is disconnected', start110, NOTHING, wired(110, { linkDown: true }), off('ovh2')],
  ['does not count the shutdown of a guest as a start', stop(), NOTHING, guest(103, { next: { ...parseGuestSetup({}), networks: taken } })],
  ['does not count the end of Start at boot', configure({ vmid: 110, values: { onboot: '0' } }), NOTHING],
  ['does not count an order to HA that starts nothing', ha({ vmid: 110, state: 'stopped' }), NOTHING],
  ['does not mind a lease on another network', start110, NOTHING, wired(117, { ip: 'dhcp', tag: 2 }), leases],
  ['goes by the list where the other guest cannot be read again', start110, clash(110, 'which runs'), unanswered('guestDetail', 117)],
  ['does not warn a copy because another guest cannot be read', start110, [fact('1 guest')], copyOf(110, 150), twinOf(110), off('ovh2')],
  ['says nothing of a guest that is not listed', start({ vmid: 999 }), NOTHING],
  ['says nothing of a recovery that starts nothing', recover(), NOTHING, lostWith({ net0: takenCard, onboot: '1' })],
  ['warns of a restore over a guest that runs with that address', [replace({ given: { onboot: '0' } }), start110], clash(110), guest(110, { status: 'running' })],
  ['does not where the restore ends Start at boot, and nobody starts it', replace({ given: { onboot: '0' } }), NOTHING],
  ['keeps the notes of a copy through a rollback', [rollback({ vmid: 110 }), start110], clash(110, 'its original'), copyOf(110, 117), manual],
])('the check same-address %s', (_name, changes, finds, ...given) =>
  expectFindings(sameAddressCheck, changes, finds, twinOf(117), ...given),
);

test('the check same-address warns both where the plan starts both', () =>
  expectFindings(
    sameAddressCheck,
    [start110, start({ vmid: 117 })],
    [risk('same-address', 110, 'this plan too'), risk('same-address', 117), noRoutine(110), noRoutine(117)],
    twinOf(117),
    stopped117(false),
  ));

test('the check same-address counts another run that has HA start it', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    clash(110, 'another run'),
    twinOf(117),
    stopped117(false),
    otherRun(haStep('', '', addToHaCall({ type: 'lxc', vmid: 117 }, { state: 'started' }, undefined))),
  ));

test('the check same-address knows a new copy by the notes that it is given', () =>
  expectFindings(
    sameAddressCheck,
    restore({
      given: {
        onboot: '1',
        description: 'CT 117 as of today, restored for Alice by Bascule',
        net0: 'name=eth0,bridge=vmbr0,ip=manual',
      },
    }),
    clash(150, 'its original'),
    twinOf(117),
    manual,
  ));

test('the check same-address keeps the address of a VM whose card is given anew', () =>
  expectFindings(
    sameAddressCheck,
    replace({ given: { net0: 'virtio,bridge=vmbr0' } }),
    clash(110),
    twinOf(117),
    guest(110, { networks: [{ name: 'net1' }, { ...taken[0]!, name: 'net0' }] }),
  ));

test.each<Row>(
  Object.entries(LIKELY).map(
    ([who, parts]): Row => [
      `reads ${who} first among many`,
      start110,
      [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
      twinOf(9),
      guest(110, { name: 'db-1', node: 'ovh4' }),
      crowd,
      guest(2000, { networks: [card('10.1.0.9/24')], ...parts }),
    ],
  ),
)('the check same-address %s', (_name, changes, finds, ...given) =>
  expectFindings(sameAddressCheck, changes, finds, twinOf(117), ...given),
);

test('the check same-address reads its original first among many', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'its original'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    copyOf(110, 2000),
    crowd,
    guest(2000, { node: 'ovh4', networks: [card('manual')] }),
  ));

test('the check same-address does not keep a start as no routine for the danger of another guest', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    NOTHING,
    twinOf(117),
    twinOf(110),
    around({ previous: planWith({ risks: [{ code: 'same-address', vmid: 103, says: '' }] }) }),
  ));

test('the check same-address reads its copy first among many, whatever the case of their names', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    twinOf(9),
    guest(110, { name: 'Db' }),
    manyGuests(200, { networks: [], name: 'x' }),
    guest(2000, { name: 'DB.copy', networks: [card('10.1.0.9/24')] }),
  ));

test('the check same-address reads its copy before its many siblings', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    [risk('same-address', 110, 'CT 2000'), fact('4 guests'), noRoutine(110)],
    twinOf(117),
    twinOf(9),
    guest(110, { name: 'Db-1' }),
    manyGuests(200, { networks: [], name: 'db-2' }),
    guest(2000, { name: 'db-1-copy', networks: [card('10.1.0.9/24')] }),
  ));

test('the check same-address calls a new VM by its name', () =>
  expectFindings(
    sameAddressCheck,
    create({
      type: 'qemu',
      given: { net0: 'virtio,bridge=vmbr0', ipconfig0: 'ip=10.1.0.117/24', onboot: '1', name: 'erp' },
    }),
    [risk('same-address', 150, 'VM 150 erp'), action('vm.start', 'disruptive', 150)],
    twinOf(117),
  ));

test('the check same-address keeps the IPv6 address of a VM whose card is given anew', () =>
  expectFindings(
    sameAddressCheck,
    replace({ given: { net0: 'virtio,bridge=vmbr0' } }),
    clash(110, 'fd00::5'),
    twinOf(117),
    guest(110, { networks: [{ name: 'net0', bridge: 'vmbr0', ip6: 'fd00::5/64' }] }),
    wired(117, { ip6: 'fd00::5/64' }),
  ));

test('the check same-address warns a copy although only its second card sets its address inside', () =>
  expectFindings(
    sameAddressCheck,
    start110,
    clash(110, 'its original'),
    twinOf(117),
    copyOf(110, 117),
    manual,
    guest(110, { networks: [card('10.1.0.9/24'), card('manual')] }),
  ));
