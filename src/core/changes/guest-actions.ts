import { SCHEDULED_SNAPSHOT_NAME } from '../defaults.ts';
import type { Guest } from '../guests.ts';
import type { ChangeOf, GuestAction, GuestChange } from './change.ts';

const routine = (action: string): readonly GuestAction[] => [{ action, risk: 'routine' }];
const disruptive = (action: string): readonly GuestAction[] => [{ action, risk: 'disruptive' }];
const destructive = (action: string): readonly GuestAction[] => [{ action, risk: 'destructive' }];

/** The verb of the command that stops a guest in each of these ways. */
const STOP_VERBS = { shutdown: 'shutdown', force: 'stop', reboot: 'reboot', 'with-node': 'shutdown' } as const;
const SIZE_KEYS = ['cores', 'memory', 'swap'] as const;

/**
 * Names the single commands that have this effect on a guest, so that their policies also hold where another command
 * does the same. The list is empty if only the plan's own command has that effect.
 */
export function equivalentActionsOf(
  change: GuestChange,
  { type, status }: Pick<Guest, 'type' | 'status'>,
): readonly GuestAction[] {
  const noun = type === 'lxc' ? 'ct' : 'vm';
  switch (change.kind) {
    case 'destroy':
    case 'replace':
      return destructive(`${noun}.destroy`);
    case 'start':
      return routine(`${noun}.start`);
    case 'stop':
      return disruptive(`${noun}.${STOP_VERBS[change.how]}`);
    case 'move':
      return disruptive(`${noun}.migrate`);
    case 'recover':
      return disruptive(`${noun}.recover`);
    case 'rollback':
      return destructive('snapshot.rollback');
    case 'back-up':
      return routine('backup.run');
    case 'delete-backup':
      return destructive('backup.delete');
    case 'join-backup-job':
      return routine('backup.cover');
    case 'replication':
      if (change.how === 'remove') return disruptive('replication.remove');
      return routine(`replication.${change.how}`);
    // A site that limits how guests grow means new disks too.
    case 'add-disk':
    case 'resize-disk':
      return routine(`${noun}.resize`);
    case 'attach-disk':
      return change.replaces === undefined ? routine('disk.add') : disruptive('disk.move');
    case 'move-disk':
      return disruptive('disk.move');
    case 'remove-disk':
      return destructive('disk.remove');
    case 'configure':
      return actionsOfSettings(change, noun);
    case 'ha':
      return [...disruptive(`ha.${change.how}`), ...actionsOfHaState(change, noun, status)];
    case 'snapshot':
      // Scheduled snapshots are made and expired by `snapshot retention`, so they keep the risk of that command.
      if (SCHEDULED_SNAPSHOT_NAME.test(change.snapshot)) return [];
      return change.how === 'create' ? routine('snapshot.create') : disruptive('snapshot.delete');
    case 'unlock':
      return disruptive('ct.unlock');
    case 'access':
      return change.how === 'give' ? disruptive('ssh.grant') : routine('ssh.revoke');
    case 'web':
      return change.as === 'site' ? disruptive('proxy.add') : [];
    case 'restore-file':
      return routine('file.restore');
    case 'undo-file':
      return routine('file.undo');
    case 'create':
    case 'run-script':
    case 'restart-unit':
      return [];
  }
}

function actionsOfSettings({ values }: ChangeOf<'configure'>, noun: string): readonly GuestAction[] {
  const actions: GuestAction[] = [];
  if (SIZE_KEYS.some((key) => key in values)) actions.push(...routine(`${noun}.resize`));
  if ('hostname' in values || 'name' in values) actions.push(...routine(`${noun}.rename`));
  return actions;
}

/** HA starts or stops a guest to bring it into the requested state. */
function actionsOfHaState({ state }: ChangeOf<'ha'>, noun: string, status: Guest['status']): readonly GuestAction[] {
  if (state === 'started' && status !== 'running') return routine(`${noun}.start`);
  const wantsStopped = state === 'stopped' || state === 'disabled';
  if (wantsStopped && status !== 'stopped') return disruptive(`${noun}.shutdown`);
  return [];
}
