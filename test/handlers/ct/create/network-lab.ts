import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import type { GuestSpec, WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { accessIn } from '../../../integration/ssh-access/ssh-access.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

export const container = (vmid: number, card: string, more: Partial<GuestSpec> = {}): GuestSpec => ({
  vmid,
  node: 'ovh1',
  name: `old${vmid}`,
  running: true,
  config: { net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:${vmid - 90},${card}` },
  ...more,
});

export const RANGE = { address: '192.168.1.1-192.168.1.9/24', gateway: '192.168.1.1' };
export const JUMP = { jump: { node: 'ovh1', host: 'gate.example.org' } };

/** Two nodes in 192.168.1.0/24, as .2 and .3. DHCP answers there and in VLAN 20, and nothing in VLAN 30. */
export async function openLab(house: object, more: Partial<WorldSpec> = {}, options: WorldOptions = {}) {
  const demo = demoWorld();
  const spec: WorldSpec = {
    ...demo,
    nodes: ['ovh1', 'ovh2'].map((name, index) => ({
      name,
      bridges: [
        { iface: 'vmbr0', cidr: `192.168.1.${index + 2}/24`, gateway: '192.168.1.1', vlanAware: true },
        { iface: 'vmbr1', ports: '' },
      ],
    })),
    templates: demo.templates?.map(({ volid }) => ({ volid })),
    vnets: [{ id: 'office', zone: 'localnetwork', subnets: [{ cidr: '10.30.0.0/24', gateway: '10.30.0.1' }] }],
    networks: [
      { bridge: 'vmbr0', dhcp: '192.168.1.200-192.168.1.210/24', slaac: 'fd00:1::/64' },
      { bridge: 'vmbr0', vlan: 20, dhcp: '10.20.0.100-10.20.0.110/24' },
    ],
    guests: [container(100, 'ip=dhcp')],
    replication: [],
    ha: [],
    haRules: [],
    backupJobs: [],
    ...more,
  };
  const world = await openTestWorld({ ...options, simulator: { speed: 0, world: spec }, cluster: { house } });
  return world;
}

export async function plans(world: World, line: string, ...parts: string[]) {
  await world.oscar.says(line);
  await world.oscar.reads(' needed: ', ...parts);
  return (await world.request()).plan;
}

export async function runs(world: World, line: string, ...parts: string[]): Promise<void> {
  await plans(world, line, ...parts);
  await world.nina.clicks('Approve');
  await world.becomes('done');
}

export async function answers(world: World, line: string, ...parts: string[]): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.reads(...parts);
}

export const jumpLines = (world: World) => accessIn(() => world).jump();
export const cardOf = (world: World, vmid: number) => world.guest(vmid)?.config['net0'];
export const riskCodes = ({ risks }: { risks: readonly { code: string }[] }) =>
  risks.map(({ code }) => code).filter((code) => !code.startsWith('quorum'));
