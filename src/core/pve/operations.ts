export { apiPath } from './api-path.ts';
export { backupStep } from './backup-step.ts';
export { createCtStep, destroyStep } from './create-destroy-steps.ts';
export { type GuestRef, guestLabel } from './guest-label.ts';
export { rebootStep, shutdownStep, startStep, stopStep } from './guest-power-steps.ts';
export {
  addReplicationStep,
  deleteReplicaStep,
  removeReplicationStep,
  runReplicationStep,
  switchReplicationStep,
} from './replication-steps.ts';
export { createSnapshotStep, deleteSnapshotStep, rollbackStep } from './snapshot-steps.ts';
