import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, plan, world }) {
    const twin = { vmid: 140, name: 'twin', node: 'ovh3', status: 'running' } as const;
    if (change.kind === 'create') {
      // A copy without its network can meet nobody.
      const { networks, onboot } = parseGuestSetup(change.given);
      if (!onboot || networks.length === 0 || networks.some(({ linkDown }) => linkDown)) return false;
      world.guests.push({ ...twin, networks });
      return undefined;
    }
    // The settings of a guest whose node is off come from another node, and not from this world.
    if (!guest || isRecovery(plan)) return false;
    const networks = [card('10.1.0.240/24')];
    if (change.kind === 'configure' && 'net0' in change.values) {
      changeGuest(world, guest.vmid, { onboot: true });
      world.guests.push({ ...twin, networks: parseGuestSetup(change.values).networks });
      return undefined;
    }
    const isRestart = guest.status === 'running' && (change.kind === 'start' || change.kind === 'stop');
    const next = { ...parseGuestSetup({}), networks };
    changeGuest(world, guest.vmid, isRestart ? { next } : { networks });
    world.snapshotSetups = { [guest.vmid]: { networks } };
    world.guests.push({ ...twin, networks });
  },
  said: /Address conflict/,
};
