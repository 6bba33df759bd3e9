import { test } from 'vitest';
import { leavesGatewayCheck } from '../../../handlers/checks/leaves-gateway.ts';
import { defaults } from '../../support/commands/call-command.ts';
import { card } from '../../support/commands/fake-cluster-reader.ts';
import { around, failure, gatewayOn, guest, ssh, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { config, knownAs, lostWith, wired } from './network-scenarios.ts';
import { create, empty, move, reboot, recover, restore } from './sample-changes.ts';

const byNode = (gateway: Record<string, string>) => config({ ct: { ...defaults.ct, gateway } });
const twoSites = byNode({ ovh1: '10.1.0.1', ovh2: '10.2.0.1', ovh3: '10.2.0.1' });
const oneSite = byNode({ ovh1: '10.1.0.1', ovh2: '10.1.0.1', ovh3: '10.1.0.1' });
const net0 = 'name=eth0,bridge=vmbr0,ip=10.1.0.103/24,gw=10.1.0.1';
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

const twoSitesWithIpv6 = around({
  defaults: {
    ...defaults,
    ct: {
      ...defaults.ct,
      gateway: { ovh1: '10.1.0.1', ovh2: '10.2.0.1' },
      gateway6: { ovh1: 'fd00::1', ovh2: 'fd00::2' },
    },
  },
});
const withBoth = guest(103, { networks: [{ ...card('10.1.0.103/24'), gateway6: 'fd00::1' }] });
const bothOnOvh1 = ['10.1.0.1/24', 'fd00::1/64'];

// biome-ignore format: this is a table
test.each<Row>([
  ['names both gateways of the config', move(), [risk('leaves-gateway', 103, 'use 10.2.0.1. CT 103', 'use fd00::2.')], twoSitesWithIpv6],
  ['names both for a VM that is recovered', recover({ vmid: 200, target: 'ovh2' }), [risk('leaves-gateway', 200, 'ovh2 10.2.0.1. Guests', 'ovh2 fd00::2.')], twoSitesWithIpv6],
  ['names both addresses of the node that it leaves', move(), [risk('leaves-gateway', 103, '(10.1.0.1, fd00::1)')], world({ addresses: { ovh1: bothOnOvh1 } })],
  ['names only the one that the target lacks', move(), [risk('leaves-gateway', 103, '(fd00::1)')], world({ addresses: { ovh1: bothOnOvh1, ovh2: ['10.1.0.1/24'] } })],
])('the check leaves-gateway %s', (_name, changes, finds, ...given) =>
  expectFindings(leavesGatewayCheck, changes, finds, withBoth, ...given),
);
