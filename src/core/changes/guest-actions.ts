import type { Guest, GuestLabels } from '../cluster/guests.ts';
import { parseTags } from '../pve/guest-config.ts';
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
    .map(({ unlessAlready: _, action, ...rest }) => ({ action: action.replace('{guest}', noun), ...rest }));
}

/** Returns the tags and the pool of a guest after these changes, or undefined if they set neither. */
export function labelsAfter({ tags, pool }: GuestLabels, changes: readonly GuestChange[]): GuestLabels | undefined {
  const newTags = changes
    .flatMap((change) => (change.kind === 'configure' ? (change.values['tags'] ?? []) : []))
    .at(-1);
  const newPool = changes.findLast((change) => change.kind === 'pool')?.pool;
  if (newTags === undefined && newPool === undefined) return undefined;
  return { tags: newTags === undefined ? tags.toSorted() : parseTags(newTags), pool: (newPool ?? pool) || undefined };
}
