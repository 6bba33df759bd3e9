import type { GuestType } from '../guests.ts';
import type { GuestAction, GuestChange } from './change.ts';

const routine = (action: string): readonly GuestAction[] => [{ action, risk: 'routine' }];
const disruptive = (action: string): readonly GuestAction[] => [{ action, risk: 'disruptive' }];
const destructive = (action: string): readonly GuestAction[] => [{ action, risk: 'destructive' }];

/**
 * The single command that has this effect on a guest, so that its rules also hold where another command does the same.
 * There is none where only the plan's own command has that effect.
 */
export function actionsOf(change: GuestChange, type: GuestType): readonly GuestAction[] {
  const noun = type === 'lxc' ? 'ct' : 'vm';
  switch (change.kind) {
    case 'destroy':
    case 'replace':
      return destructive(`${noun}.destroy`);
    case 'start':
      return routine(`${noun}.start`);
    case 'stop':
      return disruptive(`${noun}.${STOPS[change.how]}`);
    case 'move':
      return disruptive(`${noun}.migrate`);
    case 'recover':
      return disruptive(`${noun}.recover`);
    case 'rollback':
      return destructive('snapshot.rollback');
    case 'back-up':
      return routine('backup.run');
    case 'join-backup-job':
      return routine('backup.cover');
    case 'replication':
      return change.how === 'remove' ? disruptive('replication.remove') : routine(`replication.${change.how}`);
    case 'resize-disk':
      return routine(`${noun}.resize`);
    case 'configure':
      return SIZES.some((key) => key in change.values) ? routine(`${noun}.resize`) : [];
    case 'ha':
      return disruptive(`ha.${change.how}`);
    case 'create':
    case 'snapshot':
    case 'unlock':
    case 'access':
    case 'restore-file':
    case 'undo-file':
    case 'run-script':
    case 'web':
      return [];
  }
}

const STOPS = { shutdown: 'shutdown', force: 'stop', reboot: 'reboot', 'with-node': 'shutdown' } as const;
const SIZES = ['cores', 'memory', 'swap'] as const;
