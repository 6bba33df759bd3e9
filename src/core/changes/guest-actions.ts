import type { Guest } from '../guests.ts';
import type { GuestAction, GuestChange } from './change.ts';

export const routine = (action: string): GuestAction => ({ action, risk: 'routine' });
export const disruptive = (action: string): GuestAction => ({ action, risk: 'disruptive' });
export const destructive = (action: string): GuestAction => ({ action, risk: 'destructive' });

/** Names the single commands that do the same to this guest, so that their policies hold for the change too. */
export function equivalentActionsOf(
  { countsAs }: GuestChange,
  { type, status }: Pick<Guest, 'type' | 'status'>,
): readonly GuestAction[] {
  const noun = type === 'lxc' ? 'ct' : 'vm';
  return countsAs
    .filter(({ unlessAlready }) => unlessAlready !== status)
    .map(({ action, risk }) => ({ action: action.replace('{guest}', noun), risk }));
}
