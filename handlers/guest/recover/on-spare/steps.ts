import type { Guest, Volume } from '../../../../src/core/cluster/cluster.ts';
import { contentsBesideBackup, type KeptContents, keptContentsStep } from '../../../../src/core/old-disks/contents.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { restoreStep, withNotesOf } from '../../../../src/core/operations/guest/restore.ts';
import { releaseNumberStep, setAsideSteps } from '../../../../src/core/operations/guest/set-aside.ts';
import { type ApiCall, type PlannedStep, RUN_MARKER } from '../../../../src/core/plans/plan.ts';
import type { LostCluster } from '../../../../src/core/recovery/lost-cluster.ts';
import type { SetAside } from '../../../../src/core/store/set-aside.ts';
import { disksOnStorages, restoredDiskSetting } from '../../restore/copy-parameters.ts';
import type { ClaimOnNode } from '../restore-place.ts';
import { emptyDriveStep } from '../start-obstacles.ts';
import type { SpareSource } from './backup.ts';

/** The steps that restore a lost cluster's guest on a spare. Only its storages differ from its backup. */

export interface SpareWork extends Pick<SpareSource, 'archived' | 'backup'> {
  /** With the node and the pool that it gets. */
  readonly guest: Guest;
  readonly place: Pick<ClaimOnNode, 'disks'>;
  readonly lostIn: LostCluster;
  readonly description: string;
  /** These CD drives are emptied, since the node lacks their images. */
  readonly drives: readonly Volume[];
  readonly twin?: StoppedTwin | undefined;
}

export type SentToTwin = Pick<KeptContents, 'standbyAt' | 'olderStandbyAt' | 'mayBeStandby'>;

export interface StoppedTwin {
  readonly aside: SetAside;
  readonly volumes: readonly Volume[];
  readonly pool?: string | undefined;
  /** What a ZFS job has put on its disks. */
  readonly sent?: SentToTwin;
  readonly oldDriveRemoval: PlannedStep | undefined;
}

export function stepsOnSpare(work: SpareWork): readonly PlannedStep[] {
  const { drives, guest, twin } = work;
  const restore = unpackStep(work);
  const restoring = twin ? inPlaceOfTwin(restore, twin, work) : [restore];
  const emptying = drives.map(({ key, volid }) => emptyDriveStep(guest, key, volid));
  return [...restoring, ...emptying, startStep(guest, { undo: true })];
}

function unpackStep(work: SpareWork): PlannedStep<ApiCall> {
  const { archived, backup, description, guest, lostIn, twin } = work;
  const { node, pool, type, vmid } = guest;
  // The number of a twin is in its pool already.
  const joins = pool !== undefined && twin?.pool === undefined && { pool };
  const params = { ...storageParameters(work), description: `${description}\n${RUN_MARKER}`, start: 0, ...joins };
  const plain = restoreStep({ ...guest, protection: archived.setup.protection }, backup.volid, params, archived.disks);
  const step = archived.notes ? withNotesOf(backup.volid, node, plain) : plain;
  return { ...step, probe: { kind: 'guest-restored', node, type, vmid, lostIn, ...(twin && { isRecovery: true }) } };
}

function storageParameters({ archived, guest, place }: SpareWork): ApiCall['params'] {
  const storageOf = (key: string) => place.disks.find((disk) => disk.key === key)?.storage.id ?? '';
  const disks = disksOnStorages(archived);
  const storage = storageOf(disks[0]?.key ?? '');
  // A VM's disks return to their own storages by themselves.
  if (guest.type === 'qemu') return disks.every((disk) => disk.storage === storageOf(disk.key)) ? {} : { storage };
  return {
    ...Object.fromEntries(disks.map((disk) => [disk.key, restoredDiskSetting(disk, storageOf(disk.key))])),
    storage,
  };
}

/** Only the swap of configs undoes this restore. A destroy would take the twin's pool, permissions and jobs along. */
function inPlaceOfTwin(restore: PlannedStep, twin: StoppedTwin, work: SpareWork): readonly PlannedStep[] {
  const { archived, backup, guest } = work;
  const { aside, oldDriveRemoval, sent = {}, volumes } = twin;
  // The backup is the other twin's, so its time says nothing about these disks.
  const { unsaved } = contentsBesideBackup(volumes, { ...backup, owner: undefined }, archived);
  // An earlier version knows only `unsaved`, and must not offer these disks for deletion either.
  const contents = { unsaved: sent.standbyAt === undefined ? unsaved : aside.volumes, ...sent };
  const [hold, setAside] = setAsideSteps(aside, guest.node, { by: aside.node });
  const goesWith = setAside.name;
  const { undo: _destroy, byHand: _lines, ...unpack } = restore;
  return [
    hold,
    setAside,
    ...(oldDriveRemoval ? [{ ...oldDriveRemoval, goesWith }] : []),
    { ...unpack, goesWith },
    { ...keptContentsStep(aside, contents), secures: true, goesWith },
    { ...releaseNumberStep(aside), secures: true },
  ];
}
