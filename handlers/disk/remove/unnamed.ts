import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import { otherNodeOfJob } from '../../../src/core/ha/old-copies.ts';
import { describeOldDisks } from '../../../src/core/old-disks/describe.ts';
import { judgeGuestlessDisks } from '../../../src/core/old-disks/guestless.ts';
import { judgeOldDisk } from '../../../src/core/old-disks/judge.ts';
import { freeUnlessNamedLine } from '../../../src/core/operations/guest/set-aside.ts';
import { storageOfVolume } from '../../../src/core/operations/lookups.ts';
import { isSameVolume } from '../../../src/core/pve/volume-use.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { isVolumeTyped } from './choose-kept.ts';

/** Neither the token nor a node frees a volume that no config names. Whoever names one gets root's line. */

export interface UnnamedDisk {
  readonly vmid: number;
  /** The guest that has this number, with the volids in its config. */
  readonly owner: (Guest & { readonly volids: readonly string[] }) | undefined;
  readonly volume: string;
  readonly node: string | undefined;
}

/** Refuses with root's line if a node has that volume, and no guest needs it there. Otherwise it does nothing. */
export async function refuseUnnamedDisk(wanted: UnnamedDisk, context: PlanContext): Promise<void> {
  const { vmid, owner } = wanted;
  const { everything } = context;
  const [place, other] = await findPlaces(wanted, context);
  if (!place) return;
  if (other)
    throwRefusal('bad-input', {
      why: `${place.node} and ${other.node} each have such a disk`,
      next: `say which: node:${place.node} or node:${other.node}`,
    });
  const { node, volid, isShared } = place;
  const disks = owner
    ? [judgeOldDisk({ volid, vmid, wasDestroyed: false, lastBackup: 'unknown' })]
    : await judgeGuestlessDisks({ vmid, node }, [volid], undefined, everything);
  const line = asCode(freeUnlessNamedLine(volid, isShared ? undefined : node));
  throwRefusal('no-privilege', {
    why: `Only root can delete a disk that no config names. ${describeOldDisks(disks, context)}`,
    next: cardText`if nobody needs that data, type as root on ${node}: ${line}`,
    needs: [node],
  });
}

async function findPlaces({ vmid, owner, volume, node }: UnnamedDisk, { everything }: PlanContext) {
  const nodes = (await everything.nodes()).filter(({ name, online }) => online && name === (node ?? name));
  const jobs = (await everything.replicationJobs()).filter((job) => job.guest === vmid);
  const ofNodes = await mapWithLimit(nodes, async ({ name }) => {
    if (owner && jobs.some((job) => otherNodeOfJob(job, owner) === name)) return undefined;
    const listed = await unlessFailed(() => everything.disksOf({ vmid, node: name }));
    const volid = listed?.find((one) => isVolumeTyped(one, volume));
    if (volid === undefined) return undefined;
    const isShared = (await everything.storages(name)).some(
      ({ id, shared }) => shared && id === storageOfVolume(volid),
    );
    const isNamed = owner?.volids.some((one) => isSameVolume(one, volid));
    // HA moves a config without its disks, so only a guest that runs elsewhere shows that it does without this one.
    const isNeeded = isNamed && (isShared || owner?.node === name || owner?.status !== 'running');
    return isNeeded ? undefined : { node: name, volid, isShared };
  });
  const places = ofNodes.filter((place) => place !== undefined);
  return places[0]?.isShared ? places.slice(0, 1) : places;
}
