import type { Clock } from '../../../src/core/clock.ts';
import type { ProbeAnswer, StepTrace } from '../../../src/core/cluster.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Probe } from '../../../src/core/plan.ts';
import type { ReadOnlyClient } from '../client.ts';
import { probeCtAddressed } from './addresses.ts';
import { probeBackupGone, probeBackupJobKeeps, probeBackupJobTakes, probeBackupMade } from './backup.ts';
import { probeBackupJobGone, probeBackupJobMade, probeBackupJobRuns } from './backup-job.ts';
import { probeCephNoout } from './ceph.ts';
import { probeDiskAdded, probeDiskAttached, probeDiskMoved, probeDiskRemoved } from './disks.ts';
import {
  probeCtCreated,
  probeGuestConfig,
  probeGuestGone,
  probeGuestRestored,
  probeGuestRunning,
  probeGuestTask,
} from './guest.ts';
import { probeHaEntry } from './ha.ts';
import type { TimedTrace } from './lookups.ts';
import { probeGuestMoved } from './migration.ts';
import { probeImageFits, probeImageVerified, probeNewDiskSize, probeVmCreated } from './new-vm.ts';
import { probeNodePower } from './node.ts';
import { probeNodeEmpty } from './node-empty.ts';
import { probeGuestReplaced, probeGuestUnused } from './replaced.ts';
import {
  probeReplicationAndCopyDeleted,
  probeReplicationDisabled,
  probeReplicationExists,
  probeReplicationMarkedForRemoval,
  probeReplicationRan,
  probeReplicationStays,
} from './replication.ts';
import { probeClusterSettled, probeNodeBack } from './settled.ts';
import { probeDiskSize, probeGuestSettings } from './size.ts';
import { probeSnapshotExists, probeSnapshotGone, probeSnapshotRolledBack } from './snapshot.ts';
import { probeTemplateThere } from './template.ts';

/**
 * A probe finds out what became of a call, and checks only once. Right after a lost answer nothing may be visible yet,
 * for any length of time (docs/internals/proxmox-behaviour.md). So `absent` is no proof, and the caller repeats or gives up.
 * A probe never throws for what Proxmox or the network does: it answers `unknown` then.
 */
export async function probeCluster(
  client: ReadOnlyClient,
  clock: Clock,
  wanted: Probe,
  trace: StepTrace,
): Promise<ProbeAnswer> {
  try {
    return await runProbe(client, clock, wanted, { ...trace, now: clock.now() });
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { state: 'unknown', evidence: `${error.failure.what}: ${error.failure.why}` };
  }
}

function runProbe(client: ReadOnlyClient, clock: Clock, wanted: Probe, trace: TimedTrace): Promise<ProbeAnswer> {
  switch (wanted.kind) {
    case 'ct-created':
      return probeCtCreated(client, wanted, trace);
    case 'vm-created':
      return probeVmCreated(client, wanted, trace);
    case 'image-verified':
      return probeImageVerified(client, wanted, trace);
    case 'image-fits':
      return probeImageFits(client, wanted);
    case 'new-disk-size':
      return probeNewDiskSize(client, wanted, trace);
    case 'guest-restored':
      return probeGuestRestored(client, wanted, trace);
    case 'guest-replaced':
      return probeGuestReplaced(client, wanted, trace);
    case 'guest-unused':
      return probeGuestUnused(client, wanted, trace);
    case 'guest-running':
      return probeGuestRunning(client, wanted, trace);
    case 'ct-addressed':
      return probeCtAddressed(client, wanted, trace);
    case 'guest-task':
      return probeGuestTask(client, wanted, trace);
    case 'guest-gone':
      return probeGuestGone(client, wanted, trace);
    case 'guest-config':
      return probeGuestConfig(client, wanted);
    case 'guest-moved':
      return probeGuestMoved(client, wanted, trace);
    case 'guest-settings':
      return probeGuestSettings(client, wanted);
    case 'disk-added':
      return probeDiskAdded(client, wanted, trace);
    case 'disk-attached':
      return probeDiskAttached(client, wanted, trace);
    case 'disk-moved':
      return probeDiskMoved(client, wanted, trace);
    case 'disk-removed':
      return probeDiskRemoved(client, wanted, trace);
    case 'disk-size':
      return probeDiskSize(client, wanted, trace);
    case 'template-there':
      return probeTemplateThere(client, wanted, trace);
    case 'node-power':
      return probeNodePower(client, clock, wanted, trace);
    case 'node-empty':
      return probeNodeEmpty(client, clock, wanted, trace);
    case 'node-back':
      return probeNodeBack(client, clock, wanted);
    case 'cluster-settled':
      return probeClusterSettled(client, clock, wanted);
    case 'replication-exists':
      return probeReplicationExists(client, wanted, trace);
    case 'replication-gone':
      return probeReplicationMarkedForRemoval(client, wanted);
    case 'replication-removed':
      return probeReplicationAndCopyDeleted(client, wanted);
    case 'replication-stays':
      return probeReplicationStays(client, wanted);
    case 'replication-disabled':
      return probeReplicationDisabled(client, wanted);
    case 'replication-ran':
      return probeReplicationRan(client, wanted, trace);
    case 'backup-made':
      return probeBackupMade(client, wanted, trace);
    case 'backup-gone':
      return probeBackupGone(client, wanted);
    case 'backup-job-takes':
      return probeBackupJobTakes(client, wanted);
    case 'backup-job-made':
      return probeBackupJobMade(client, wanted, trace);
    case 'backup-job-gone':
      return probeBackupJobGone(client, wanted);
    case 'backup-job-runs':
      return probeBackupJobRuns(client, wanted);
    case 'backup-job-keeps':
      return probeBackupJobKeeps(client, wanted);
    case 'snapshot-exists':
      return probeSnapshotExists(client, wanted, trace);
    case 'snapshot-gone':
      return probeSnapshotGone(client, wanted, trace);
    case 'snapshot-rolled-back':
      return probeSnapshotRolledBack(client, wanted, trace);
    case 'ha-entry':
      return probeHaEntry(client, wanted, trace);
    case 'ceph-noout':
      return probeCephNoout(client, wanted.want);
    case 'vm-answers':
    case 'node-verb':
    case 'book':
      return fail('internal', {
        what: 'nothing was looked at',
        why: `the API cannot tell what a probe of ${wanted.kind} asks for`,
        next: 'please report this',
        sent: 'no',
      });
  }
}
