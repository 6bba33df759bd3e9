import { defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import { findLayoutFault } from '../guest/resize/layout-faults.ts';
import { nextVmLayout } from '../guest/resize/vm-layout.ts';
import { refusalTitleFor } from './changes/guests.ts';
import { resizedGuests, setsCoresOrMemory } from './changes/resizes.ts';

/**
 * Proxmox takes cores and memory that do not suit the other settings of a VM, and says so only when the VM is to start
 * (qemu-server 9.2, source). Settings that wait for that start count too.
 */
export const vmLayoutCheck = defineCheck({
  name: 'vm-layout',
  kinds: ['configure'],
  concerns: (change) =>
    setsCoresOrMemory(change) || ['balloon', 'cpu', 'hotplug', 'numa'].some((key) => key in change.values),
  async inspect(changes, context) {
    const vms = resizedGuests(changes, context).filter(({ guest }) => guest.type === 'qemu');
    const pending = vms.map(async ({ guest, values }) => {
      const { everything } = context;
      const [detail, settings] = await Promise.all([everything.guestDetail(guest), everything.settings(guest)]);
      const fault = findLayoutFault(detail, settings, values);
      if (fault) fail('conflict', { what: refusalTitleFor(guest, context), ...fault });
      const { cores, sockets, vcpus } = nextVmLayout(settings, values);
      if (!('cores' in values || 'sockets' in values) || vcpus === 0 || vcpus === cores * sockets) return [];
      const why = `The VM’s setting vcpus lets it start with only ${vcpus} of the ${cores * sockets} cores`;
      const before = nextVmLayout(settings);
      if (cores * sockets <= before.cores * before.sockets) return [`${why}.`];
      const next = 'change the cores and VCPUs together in Proxmox: the VM → Hardware → Processors';
      return fail('conflict', { what: refusalTitleFor(guest, context), why, next });
    });
    return { notes: (await Promise.all(pending)).flat() };
  },
});
