import { expect, onTestFinished, test } from 'vitest';
import { companyWorld } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { offerPackage, packagesOf } from '../../../../adapters/simulator/systems/packages.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { startDiscord } from '../../../support/platforms/discord.ts';

let world: World;

const range = (length: number) => Array.from({ length }, (_, index) => index);
const NODES = range(16).map((index) => `pve${index + 1}`);
const PACKAGES = range(120).map((index) => `library-${index}`);
const vmidsOf = (guests: number) => range(guests).map((index) => 1000 + index);
const nodeOf = (vmid: number) => NODES[vmid % NODES.length]!;
const isVm = (vmid: number) => vmid % 3 === 0;

/** Resolves the card of the plan as Slack and Discord show it, and its Details, which follow the buttons. */
async function planInBothChats(command: string, guestCount: number) {
  const spec = companyWorld();
  const nodes = NODES.map((name, index) => ({ ...spec.nodes[0]!, name, ip: `10.10.0.${11 + index}` }));
  const guests = vmidsOf(guestCount).map((vmid) => {
    const kind = isVm(vmid) ? ('qemu' as const) : ('lxc' as const);
    return { vmid, kind, name: `guest-${vmid}`, node: nodeOf(vmid), storage: 'ceph-vm' };
  });
  const large = { ...spec, nodes, guests, ha: [], haRules: [], backupJobs: [] };
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  world = await openTestWorld({ ssh: true, discord, cluster: { house: {} }, simulator: { world: large } });
  for (const node of NODES) {
    for (const name of PACKAGES)
      offerPackage(packagesOf(world.simulator.world, node), { name, from: '1', to: '2', security: false });
  }
  await world.oscar.says(command);
  const texts = () => [world.oscar.sees(), discord.messages().map(discord.visibleText)].map((chat) => chat.join('\n'));
  await expect.poll(() => texts().every((text) => text.includes('Cancel request')), { timeout: 90_000 }).toBe(true);
  return texts().map((text) => {
    const [card = '', details = ''] = text.split('Cancel request');
    return { card, details };
  });
}

test('the card of 16 nodes keeps its dangers, and its Details have the order, every package and every move', async () => {
  const chats = await planInBothChats('node update all reboot:yes', 300);
  for (const { card, details } of chats) {
    for (const words of [`Order: ${NODES.join(', ')}.`, 'Packages of each node'])
      expect(card + details).toContain(words);
    for (const words of ['Bascule will reboot 16 nodes', 'Takes', 'Offline twice', 'Requested by'])
      expect(card).toContain(words);
    for (const name of PACKAGES) expect(details).toContain(`${name} 2`);
    for (const vmid of vmidsOf(300)) expect(details).toContain(`${vmid} guest-${vmid}: ${nodeOf(vmid)} to `);

    // Only the VMs of the first node have no updated node to go to.
    const moves = [...details.matchAll(/^(\d+) \S+: pve(\d+) to pve(\d+)/gm)].map((match) =>
      match.slice(1).map(Number),
    );
    const toOlder = moves.filter(([vmid, from, to]) => isVm(vmid!) && to! > from!);
    expect(new Set(toOlder.map(([, from]) => from))).toEqual(new Set([1]));
  }
  await world.nina.says(`approval show ${(await world.request()).id} part:3`);
  await world.nina.reads('(3 of ', 'and back, down for about');
});

test('many guests that go down are counted first, and each is named once', async () => {
  for (const { card, details } of await planInBothChats('node update all reboot:yes move:no down:yes', 48)) {
    expect(card).toMatch(
      /48 guests will be offline.*stopped by force and loses unsaved data.*Offline while pve1 reboots/,
    );
    for (const vmid of vmidsOf(48)) expect((card + details).split(`${vmid} guest-${vmid}`)).toHaveLength(2);
  }
});
