import { defaults } from '../../../support/commands/call-command.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ around, change, guest, plan, world }) {
    // Of a node that is emptied, the check `gateway` names the guests that run.
    if (!guest || (['node drain', 'node update'].includes(plan.command) && guest.status === 'running')) return false;
    if (change.kind === 'recover') {
      // The addresses of a node that is off cannot be read, so here the config names its gateway.
      const gateway = { [change.from]: '10.1.0.1', [change.target]: '10.1.0.4' };
      const nodes = around.nodes!;
      const lostGuest: typeof nodes.lostGuest = async (...args) => {
        const lost = await nodes.lostGuest(...args);
        const net0 = 'name=eth0,bridge=vmbr0,ip=10.1.0.240/24,gw=10.1.0.1';
        return guest.type === 'qemu' ? lost : { ...lost, config: { ...lost.config, net0 } };
      };
      return { defaults: { ...defaults, ct: { ...defaults.ct, gateway } }, nodes: { ...nodes, lostGuest } };
    }
    changeGuest(world, guest.vmid, { networks: [card('10.1.0.240/24')] });
    world.addresses = { [guest.node]: ['10.1.0.1/24'] };
  },
  said: /leaves ovh\d, which is its gateway \(10\.1\.0\.1\)|gateway 10\.1\.0\.1, (but guests|and those) on ovh4 (use )?10\.1\.0\.4/,
};
