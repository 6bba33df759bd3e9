import { isSameVolume, volumeName } from '../../../src/core/pve/volume-use.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { keptConfig, mustBeQuorate } from './set-aside.ts';

/** guest.free deletes an old disk that only a kept config of this node still names. */

type FreeArgs = VerbArgs<'guest.free'>;

const DISK_KEY = /^(?:rootfs|vmstate|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate|unused)\d+)$/;

function namesVolume({ config, snapshots }: SimulatedGuest, volid: string): boolean {
  const settings = [config, ...snapshots.map((snapshot) => snapshot.config)].flatMap(Object.entries);
  const parts = settings.filter(([key]) => DISK_KEY.test(key)).flatMap(([, value]) => String(value).split(','));
  return parts.some((part) => isSameVolume(part.replace(/^(?:volume|file)=/, ''), volid));
}

function mustBeInNoLiveConfig({ volume }: FreeArgs, { program: { world, node } }: ProgramCall): void {
  const isShared = world.state.storages.get(volume.replace(/:.*/, ''))?.shared;
  for (const guest of world.state.guests.values()) {
    if (!namesVolume(guest, volume)) continue;
    if (isShared || guest.node === node)
      refuse('forbidden', `the config of guest ${guest.vmid} on ${guest.node} names it`);
    if (guest.lock === 'migrate') refuse('conflict', `guest ${guest.vmid} is being migrated`);
  }
}

function free(args: FreeArgs, call: ProgramCall) {
  const { world, node } = call.program;
  const { vmid, volume } = args;
  mustBeQuorate(call);
  if (!new RegExp(`^(?:vm|subvol)-${vmid}-`).test(volumeName(volume)))
    refuse('forbidden', `it is no disk of guest ${vmid}`);
  const kept = keptConfig(world, node, args, args.aside) ?? refuse('not-found', `${node} keeps no such config`);
  if (!namesVolume(kept.guest, volume)) refuse('forbidden', 'the kept config does not name it');
  if (!world.volumeOn(node, volume)) return { changed: false, evidence: 'it is not on this node' };
  mustBeInNoLiveConfig(args, call);
  if (world.node(node).strays.has(vmid)) refuse('conflict', 'it runs here');
  call.beginChange();
  world.dropVolume(volume, node);
  call.program.happened('guest.free', vmid);
  return { changed: true, evidence: 'it was deleted' };
}

export const freeVerb: ProgramVerbs['guest.free'] = {
  run: free,
  probe: ({ volume }, { program: { world, node } }) =>
    world.volumeOn(node, volume)
      ? { state: 'absent', evidence: 'it is still there' }
      : { state: 'already', evidence: 'it is not on this node' },
};
