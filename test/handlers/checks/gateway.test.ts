import { describe, expect, test } from 'vitest';
import { gatewayCheck } from '../../../handlers/checks/gateway.ts';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { gatewayOn, guest, hidden, manyGuests, off, unanswered, world } from '../../support/commands/scenario.ts';
import { changeGuest } from './danger.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import { knownAs, wired } from './network-scenarios.ts';
import { backUp, destroy, empty, goesDown, ha, move, reboot, stop } from './sample-changes.ts';

const dangerTexts = ({ risks }: Plan, code: string) =>
  risks.filter((risk) => risk.code === code).map(({ says }) => says);

/** 117 wiki runs on ovh2, and 103 robotoff on ovh1. */
function withWiki(more: Partial<NetworkCard>) {
  const world = fourNodes();
  changeGuest(world, 117, { networks: [card('10.1.0.117/24'), { name: 'eth1', bridge: 'vmbr1', ...more }] });
  return world;
}

describe('a node that is a gateway', () => {
  test('is not said to be spare, however its address is spelled', async () => {
    const world = withWiki({ gateway6: 'FD00:0::0004' });
    world.addresses = { ovh4: ['10.1.0.4', 'fd00::4/64'] };
    const plan = await planOf('node drain', { node: 'ovh4' }, world);
    const needed = 'ovh4 is the gateway (fd00::4) of 117 wiki. Without it, that guest reaches no other network.';
    const { result } = JSON.parse(goldenPlan('node drain', plan).text);
    expect(result.title).toBe('Empty, but still NEEDED: ovh4');
    expect(result.lines).toContain(needed);
    expect(dangerTexts(await planOf('node reboot', { node: 'ovh4' }, world), 'gateway')).toEqual([needed]);
  });

  test('of its own guests is still needed by them once they have moved', async () => {
    const world = withWiki({ gateway: '10.9.0.1' });
    world.addresses = { ovh2: ['10.9.0.1'] };
    expect(dangerTexts(await planOf('node drain', { node: 'ovh2' }, world), 'gateway')[0]).toContain('of 117 wiki');
    expect(dangerTexts(await planOf('ct migrate', { vmid: '117' }, world), 'leaves-gateway')[0]).toContain(
      'leaves ovh2',
    );
    expect(dangerTexts(await planOf('node reboot', { node: 'ovh2', down: 'yes' }, world), 'gateway')).toEqual([]);
  });

  test('is none where each node has that address for its own guests', async () => {
    const world = withWiki({ gateway: '10.9.0.1' });
    world.addresses = Object.fromEntries(world.nodes.map(({ name }) => [name, ['10.9.0.1']]));
    for (const node of ['ovh2', 'ovh4'])
      expect(dangerTexts(await planOf('node drain', { node }, world), 'gateway')).toEqual([]);
    expect(dangerTexts(await planOf('ct migrate', { vmid: '117' }, world), 'leaves-gateway')).toEqual([]);
  });

  test('perhaps, since its addresses cannot be read, says that nobody knows', async () => {
    const world = fourNodes();
    world.broken.nodeAddresses = 'no answer';
    const { observations } = await planOf('node shutdown', { node: 'ovh4' }, world);
    expect(observations.at(-1)?.value).toBe(
      'whether it is the gateway of others, since the addresses of ovh4 cannot be read',
    );
  });
});

test('a guest is the gateway only of those on its own network, and hidden ones are not named', async () => {
  const stop = async (more: Partial<NetworkCard>, sees?: (vmid: number) => boolean) => {
    const world = withWiki({ gateway: '10.9.0.1', ...more });
    changeGuest(world, 103, { networks: [{ name: 'eth0', bridge: 'vmbr1', ip: '10.9.0.1/24' }] });
    return dangerTexts(await planOf('ct stop', { vmid: '103' }, world, { sees }), 'gateway').join();
  };
  expect(await stop({})).toContain('CT 103 robotoff is the gateway (10.9.0.1) of 117 wiki');
  expect(await stop({}, (vmid) => vmid !== 117)).toContain('of guests that you may not see');
  for (const apart of [{ tag: 20 }, { bridge: 'vmbr2' }, { linkDown: true as const }])
    expect(await stop(apart)).toBe('');
});

const behind103 = (parts: Partial<NetworkCard> = {}) => wired(117, { gateway: '10.1.0.103', ...parts });
const CUTS_OFF = [risk('gateway', 103, '(10.1.0.103) of 117 wiki. Without it, that guest')];
const behind = (gateway: string) => ({ ...card('10.1.0.117/24'), gateway });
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
  ['finds the gateway on the second card of a guest', stop(), [risk('gateway', 103, 'of 117 wiki.')], guest(117, { networks: [behind('10.1.0.1'), behind('10.1.0.103')] })],
  ['does not take another change of a guest for its move', [reboot(), goesDown, backUp({ vmid: 117 })], NOTHING, gatewayOn('ovh1', 'ovh2')],
  ['counts the unread guests of each node that is off', stop(), [fact('1 guest on ovh2', '1 guest on ovh3')], off('ovh2', 'ovh3')],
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

test('the check gateway names two addresses, and their one guest once', () =>
  expectFindings(
    gatewayCheck,
    stop(),
    [risk('gateway', 103, '(10.1.0.103, 10.1.0.104) of 117 wiki.', 'that guest')],
    guest(103, { networks: [card('10.1.0.103/24'), card('10.1.0.104/24')] }),
    guest(117, { networks: [behind('10.1.0.103'), behind('10.1.0.104')] }),
  ));

test('the check gateway names the guests of a node by their numbers, wherever they run', () =>
  expectFindings(
    gatewayCheck,
    [reboot(), goesDown],
    [risk('gateway', null, 'of 117 wiki and 190 g190. Without it')],
    gatewayOn('ovh1'),
    guest(190, { status: 'running' }),
  ));
