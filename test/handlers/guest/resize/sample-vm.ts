import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

export const machine = () => {
  const world = fourNodes();
  const disk = { key: 'scsi0', storage: 'local-zfs', volid: 'local-zfs:vm-200-disk-0', size: '80G', replicate: true };
  const medium = { key: 'ide2', storage: 'local', volid: 'local:iso/debian.iso', replicate: true };
  world.guests[3] = { ...world.guests[3]!, volumes: [disk, medium] };
  return world;
};
export const on = { now: '1' };
export const hotplug = { hotplug: { now: 'disk,memory' }, numa: on };
