import { simulatedPrograms } from '../../../adapters/simulator/shell/programs.ts';
import { MIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';
import { textOf } from './channel.ts';
import type { Person } from './person.ts';
import { type BadMoment, FURTHER_VMS, type Night } from './scenario.ts';
import type { OutageWorld } from './world.ts';

/** Replication sends neither an ISO image nor a cloud-init drive. */
export function insertMedia({ scenario, simulator: { world } }: OutageWorld): void {
  const { mail, files } = FURTHER_VMS;
  const common = { node: scenario.home, size: 4 * MIB, used: 4 * MIB, ctime: 1 };
  const [image, drive] = ['local:iso/installer.iso', `local-zfs:vm-${files}-cloudinit`];
  world.volumes.push(
    { ...common, volid: image, storage: 'local', content: 'iso', format: 'iso' },
    { ...common, volid: drive, storage: 'local-zfs', content: 'images', format: 'raw', vmid: files },
  );
  // With the image in a snapshot, Proxmox would never let the VM migrate home.
  const getsSnapshot = scenario.badMoment?.snapshots.some(({ vmid }) => vmid === mail);
  if (!getsSnapshot) world.guest(mail)!.config['ide2'] = `${image},media=cdrom`;
  world.guest(files)!.config['ide2'] = `${drive},media=cdrom`;
}

export async function cutPowerAtBadMoment(world: OutageWorld, person: Person, moment: BadMoment): Promise<void> {
  const { simulator } = world;
  const node = world.scenario.home;
  for (const { vmid, hasRam } of moment.snapshots) {
    // HA's balancer may have moved the guest.
    const guest = simulator.world.guest(vmid)!;
    const tool = simulatedPrograms[guest.kind === 'lxc' ? 'pct' : 'qm']!;
    const takeSnapshot = async () => {
      const { err } = await tool(['snapshot', `${vmid}`, 'late', ...(hasRam ? ['--vmstate', '1'] : [])], {
        simulator,
        node: guest.node,
      });
      if (err) throw new Error(err);
    };
    await world.finishes(takeSnapshot());
  }
  simulator.world.receives.cut(`${moment.sending}-0`);
  if (simulator.world.receives.waiting.length === 0) throw new Error('no send was cut');
  await simulator.unplug(node);
  await person.startsGuestsElsewhere(node);
  const isRecovered = moment.snapshots.some(({ vmid }) => !world.scenario.managed.includes(vmid));
  if (isRecovered && !world.channel.messages.some(({ card }) => /only in the configuration: late/.test(textOf(card))))
    person.complaints.push('no card names the snapshots that were not replicated');
}

/** Nobody reads the chat for hours. The node boots by itself, at the earliest half a minute after HA's failover. */
export async function cutPowerAtNight(world: OutageWorld, { sending, bootsAfter }: Night): Promise<void> {
  const { simulator, scenario } = world;
  const { receives } = simulator.world;
  receives.cut(`${sending}-0`);
  await simulator.unplug(scenario.home);
  const hasMoved = () => simulator.world.guest(sending)!.node !== scenario.home;
  if (receives.waiting.length === 0 || !(await world.passesUntil(hasMoved, 10 * MINUTE)))
    throw new Error('HA took over no guest whose send was cut');
  await world.passes(bootsAfter);
  await simulator.plug(scenario.home);
  await world.passes(IS_FULL_RUN ? 3 * HOUR : 5 * MINUTE);
}
