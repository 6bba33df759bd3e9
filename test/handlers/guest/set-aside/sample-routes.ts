import type { RestoreObstacle, RestoreRoute } from '../../../../handlers/guest/set-aside/other-clusters.ts';
import type { BackupStorage } from '../../../../src/core/backups/backups.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

export const PBS: BackupStorage = {
  ...{ id: 'pbs', type: 'pbs', shared: true, encrypted: false },
  settings: { server: '192.0.2.6', datastore: 'main', namespace: 'prod', username: 'pve@pbs' },
};

export const route = (obstacle?: RestoreObstacle, more: Partial<RestoreRoute> = {}): RestoreRoute => ({
  ...{ cluster: 'spare', place: PBS, backup: backup(101, 6), obstacle },
  ...more,
});
