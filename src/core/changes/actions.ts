import { SCHEDULED } from '../defaults.ts';
import type { Guest } from '../guests.ts';
import type { ChangeOf, GuestAction, GuestChange } from './change.ts';

const routine = (action: string): readonly GuestAction[] => [{ action, risk: 'routine' }];
const disruptive = (action: string): readonly GuestAction[] => [{ action, risk: 'disruptive' }];
const destructive = (action: string): readonly GuestAction[] => [{ action, risk: 'destructive' }];

/**
 * The single command that has this effect on a guest, so that its rules also hold where another command does the same.
 * There is none where only the plan's own command has that effect.
 */
export function actionsOf(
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
      return disruptive(`${noun}.${STOPS[change.how]}`);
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
      return change.how === 'remove' ? disruptive('replication.remove') : routine(`replication.${change.how}`);
    case 'resize-disk':
      return routine(`${noun}.resize`);
    case 'configure':
      return [
        ...(SIZES.some((key) => key in change.values) ? routine(`${noun}.resize`) : []),
        ...('hostname' in change.values ? routine('ct.rename') : []),
      ];
    case 'ha':
      return [...disruptive(`ha.${change.how}`), ...keptByHa(change, noun, status)];
    case 'snapshot':
      // What a rule of the config makes and lets expire belongs to `snapshot retention`, and keeps its risk.
      if (SCHEDULED.test(change.snapshot)) return [];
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
      return [];
  }
}

/** HA brings a guest into the state that it is to keep. */
function keptByHa({ state }: ChangeOf<'ha'>, noun: string, status: Guest['status']): readonly GuestAction[] {
  if (state === 'started' && status !== 'running') return routine(`${noun}.start`);
  const stops = (state === 'stopped' || state === 'disabled') && status !== 'stopped';
  return stops ? disruptive(`${noun}.shutdown`) : [];
}

const STOPS = { shutdown: 'shutdown', force: 'stop', reboot: 'reboot', 'with-node': 'shutdown' } as const;
const SIZES = ['cores', 'memory', 'swap'] as const;
