import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { backup } from '../../support/commands/fake-cluster-reader.ts';
import { all, type Given, guest, ssh, world } from '../../support/commands/scenario.ts';
import { cards } from '../ct/create/scenario.ts';

export const byDhcp = cards(103, { ip: 'dhcp' });
export const TOLD = { vmid: 103, type: 'lxc', now: { net0: 'name=eth0,ip=10.1.0.8/24' }, ours: false };
export const factsOf = (...guests: readonly object[]) =>
  ({ configs: { state: 'ok', facts: { guests } } }) as Awaited<ReturnType<NodeReader['systemFacts']>>;
export const tells = (more: object = {}) =>
  ssh({ systemFacts: async (_node, asked) => ('configs' in asked ? factsOf({ ...TOLD, ...more }) : {}) });
export const alone = all(world({ guests: [] }), guest(103, { status: 'running' }));
export const volume = (content: string, vmid?: number) => ({
  volid: 'any',
  content,
  vmid,
  size: 1,
  at: 0,
  protected: false,
});
export const onOvh2 = (...volumes: readonly ReturnType<typeof volume>[]) =>
  world({ contents: { 'ovh2/local-zfs': [...volumes] } });
export const nodeCount =
  (count: number): Given =>
  ({ world }) => {
    while (world.nodes.length < count) world.nodes.push({ name: `n${world.nodes.length}`, online: true });
  };
export const oldBackup = world({ backups: [backup(120, 0)] });
export const oldDisk = onOvh2(volume('rootdir', 120));
