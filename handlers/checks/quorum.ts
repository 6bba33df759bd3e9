import type { Change } from '../../src/core/changes/change.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { quorate } from '../parts/checks.ts';

/** These write below /etc/pve, or let a guest run that may then run twice. */
const KINDS = [
  'create',
  'replace',
  'destroy',
  'start',
  'stop',
  'move',
  'recover',
  'rollback',
  'snapshot',
  'back-up',
  'join-backup-job',
  'set-retention',
  'replication',
  'configure',
  'resize-disk',
  'unlock',
  'ha',
  'ha-rule',
  'restore-file',
  'undo-file',
  'node-off',
  'node-emptied',
  'maintenance',
] as const satisfies readonly Change['kind'][];

/** Without quorum Proxmox refuses every write, and nobody knows where a guest runs. */
export const quorum = defineCheck({
  name: 'quorum',
  kinds: KINDS,
  look: async (_changes, { reader, what }) => ({ guards: [quorate(await reader.membership(), what)] }),
});
