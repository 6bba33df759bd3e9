import type { NeededRight } from '../../operations/token-rights.ts';
import type { NewVm } from './steps.ts';

/** These cannot wait for the checks, because planning already makes the node ask for the size of the image. */
export function rightsForImage({ intent: { node, pool, vmid }, rules, source }: NewVm): readonly NeededRight[] {
  if (source.kind === 'template') return [];
  return [
    { privilege: 'VM.Config.HWType', path: `/vms/${vmid}`, pool: pool ?? undefined },
    { privilege: 'Sys.AccessNetwork', path: `/nodes/${node}` },
    { privilege: 'Datastore.AllocateTemplate', path: `/storage/${rules.importStorage}` },
  ];
}
