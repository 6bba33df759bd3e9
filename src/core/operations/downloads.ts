import { WRITES_NO_CONFIG } from '../changes/common-changes.ts';
import type { OfferedTemplate } from '../cluster/cluster.ts';
import { Failed } from '../failure.ts';
import type { ApiCall, PlannedStep } from '../plans/plan.ts';
import { StorageContentAnswer, VolumeAnswer } from '../pve/answers/for-commands.ts';
import { apiPath } from '../pve/api-path.ts';
import { apiReads } from '../pve/api-reads.ts';
import { whyImageIsTooLarge } from '../pve/image-size.ts';
import { taskSucceeded, taskWasKilled } from '../pve/upid.ts';
import type { CloudImage } from '../site/vm-rules.ts';
import { describeTaskEnd, stillRunning } from './evidence.ts';
import { probeAnswer, readTask, storageOfVolume } from './lookups.ts';
import type { Condition, Operation } from './operation.ts';

/** The facts here are from the source of pve-storage 8.3 and 9.1. */

declare module '../plans/probe.ts' {
  interface Probes {
    /** The complete file exists. One that is still being downloaded has another name. */
    'template-there': { readonly node: string; readonly volid: string };
    /** The task of this step has found the checksum of the file right. */
    'image-verified': { readonly node: string; readonly volid: string };
    /** Nothing shows that the disk in this image is larger than that. */
    'image-fits': { readonly node: string; readonly storage: string; readonly volid: string; readonly gib: number };
  }
}

/**
 * Proxmox verifies the checksum of a download, and skips a file that is already there and correct (VE 9.2, source). So a
 * repeat is harmless. The template stays for the next container.
 */
export function downloadTemplateStep(
  node: string,
  storage: string,
  { file, from, name }: OfferedTemplate,
): PlannedStep<ApiCall> {
  return {
    name: 'template',
    says: `Downloading ${name} from ${from} to ${storage} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'aplinfo'), params: { storage, template: file } },
    probe: { kind: 'template-there', node, volid: `${storage}:vztmpl/${file}` },
    repeat: 'refused',
    stays: `template ${name} on ${storage}: the next container can use it`,
  };
}

export const DOWNLOAD_TEMPLATE = {
  steps: { downloadTemplateStep },
  undo: { none: 'the next container can use it' },
  privileges: [
    { path: '/storage', privileges: ['Datastore.AllocateTemplate'], without: 'cannot download a missing template' },
  ],
  byHand: { none: 'it is only a part of creating a container' },
  changes: ({ node }) => [{ kind: 'download-template', node, does: [], skips: { quorum: WRITES_NO_CONFIG } }],
  guard: null,
  proof: 'state',
  /**
   * A download writes beside the file and renames at the end, so a file that is listed is whole. It has no guest by which
   * its task could be found: only the task that Proxmox named is read. A second download of the same file does no harm.
   */
  async probe(cluster, { node, volid }, { upid }) {
    const task = await readTask(cluster, upid, node);
    if (task?.running) return stillRunning(task);
    const read = apiReads.content(node, storageOfVolume(volid), 'vztmpl');
    const rows = await cluster.read(read, StorageContentAnswer);
    if (!rows.some((row) => row.volid === volid)) return probeAnswer('absent', `${volid} is not on ${node}`, upid);
    return probeAnswer(task ? 'done' : 'already', `${volid} is on ${node}`, upid);
  },
} satisfies Operation<'template-there'>;

const SHA256_LENGTH = 64;

const checksumAlgorithmOf = ({ checksum }: CloudImage) => (checksum.length === SHA256_LENGTH ? 'sha256' : 'sha512');

/**
 * This step is in every plan, also where the file is there: Proxmox then compares the checksum of that file, and
 * downloads nothing. So a repeat is harmless too. A download with another checksum is deleted by Proxmox.
 */
export function verifyImageStep(node: string, storage: string, file: string, image: CloudImage): PlannedStep<ApiCall> {
  const volid = `${storage}:import/${file}`;
  return {
    name: 'image',
    says: `Getting ${volid} on ${node} and checking its checksum`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, 'storage', storage, 'download-url'),
      params: {
        content: 'import',
        filename: file,
        url: image.url,
        checksum: image.checksum,
        'checksum-algorithm': checksumAlgorithmOf(image),
      },
    },
    probe: { kind: 'image-verified', node, volid },
    repeat: 'refused',
    stays: `image ${volid} on ${node}: the next VM can use it`,
  };
}

/** Proxmox ends with this where a file of that name was there before, and leaves the file alone. */
const OTHER_FILE_WAS_THERE = /^checksum mismatch.*aborting/;

export const DOWNLOAD_IMAGE = {
  steps: { verifyImageStep },
  undo: { none: 'the next VM can use it' },
  privileges: [
    { path: '/nodes', privileges: ['Sys.AccessNetwork'], ifConfigured: 'images' },
    { path: '/storage', privileges: ['Datastore.AllocateTemplate'], ifConfigured: 'images' },
  ],
  byHand: { none: 'it is only a part of creating a VM' },
  changes: ({ node }) => [{ kind: 'download-template', node, does: [], skips: { quorum: WRITES_NO_CONFIG } }],
  guard: null,
  proof: 'trace',
  /**
   * A file of that name proves nothing: only this step's task has compared its checksum. Where the task is not known, the
   * call is sent again, which downloads nothing if the right file is there.
   */
  async probe(cluster, { node, volid }, { upid }) {
    const task = await readTask(cluster, upid, node);
    if (!task) return probeAnswer('absent', `no task of ours is known to have checked ${volid}`);
    if (task.running) return stillRunning(task);
    if (taskSucceeded(task.exit)) return probeAnswer('done', `${volid} on ${node} has the right checksum`, upid);
    if (OTHER_FILE_WAS_THERE.test(task.exit)) {
      const evidence = `${volid} was on ${node} already, with a different checksum, and was not used`;
      const next = `find out who changed it, then on ${node}: pvesm free ${volid}`;
      return { ...probeAnswer('partial', evidence, upid), next };
    }
    if (!taskWasKilled(task.exit)) return probeAnswer('absent', describeTaskEnd(task), upid);
    const next = `on ${node}, delete a file that is left: ls -l "$(pvesm path ${volid})".tmp_dwnl.*`;
    return { ...probeAnswer('partial', 'the download was killed, and a part of the file may be left', upid), next };
  },
} satisfies Operation<'image-verified'>;

export const IMAGE_FITS = {
  onlyWaits: true,
  /** An unknown size need not stop the run: Proxmox then refuses to shrink the disk, and the VM is removed again. */
  async probe(cluster, { node, storage, volid, gib }) {
    try {
      const { size } = await cluster.read(apiReads.volume(node, storage, volid), VolumeAnswer);
      const misfit = whyImageIsTooLarge(size, gib);
      if (misfit) return probeAnswer('absent', `${misfit.why}\nNext: ask again, and ${misfit.next}`);
      return probeAnswer('done', `the disk in ${volid} fits into ${gib} GiB`);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return probeAnswer('done', `the size of the disk in ${volid} is unknown: ${error.why}`);
    }
  },
} satisfies Condition<'image-fits'>;
