import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { GuestSetup } from '../../../src/core/cluster/guests.ts';
import { setAsideLine } from '../../../src/core/operations/guest/set-aside.ts';
import { readOriginalOfCopy } from '../../../src/core/pve/copy-notes.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { restoreAsRootLine } from '../../guest/restore/root-commands.ts';

type CreationChange = ChangeOf<'create' | 'replace'>;

export const isRestore = ({ backup }: CreationChange): boolean => backup !== undefined;

/** A change that makes a guest out of a backup, with what that backup holds. */
export interface PlannedRestore {
  readonly change: CreationChange;
  readonly archived: ArchivedGuest;
  /** The settings that the guest has now, where the restore replaces one. */
  readonly present: GuestSetup | undefined;
  /** A restore that is no copy takes the place of the guest in the backup, and is relied on as that was. */
  readonly isCopy: boolean;
  /** The advice for where only root can restore it. */
  readonly asRoot: CardText;
}

export async function readPlannedRestores(
  changes: readonly CreationChange[],
  context: CheckContext,
): Promise<readonly PlannedRestore[]> {
  const restores = changes.map(async (change) => {
    const { backup, given, kind, node, vmid } = change;
    if (backup === undefined) return [];
    const isCopy = kind === 'create' && readOriginalOfCopy(given['description']) !== undefined;
    const archived = await context.everything.backupGuest(node, backup);
    const recovery = context.changes.filter((other) => other.kind === 'recover').find((other) => other.vmid === vmid);
    const asRoot = recovery
      ? recoverAsRoot(change, backup, recovery.from)
      : cardText`${precaution(change, isCopy)}as root on ${node}: ${asCode(restoreAsRootLine(change, backup, isCopy))}`;
    const present = kind === 'replace' ? context.configured(vmid) : undefined;
    return [{ change, archived, present, isCopy, asRoot }];
  });
  return (await Promise.all(restores)).flat();
}

/** A check runs under several commands, so it advises a whole one, and no option of what was typed. */
export function restoreCommandText(
  { type, vmid, backup }: Pick<CreationChange, 'type' | 'vmid' | 'backup'>,
  more: Readonly<Record<string, string>> = {},
): CardText {
  return commandText(`${GUEST_NOUN[type]} restore`, { vmid, from: backup ?? 'latest', ...more });
}

/** The old config is set aside, as the bot would do it, so the restore needs no force. */
function recoverAsRoot(change: CreationChange, backup: string, from: string): CardText {
  const lines = [
    setAsideLine([{ ...change, node: from }]),
    restoreAsRootLine({ ...change, kind: 'create' }, backup, false),
  ];
  return cardText`wait for ${from}, or if you have seen that it is off, as root on ${change.node}: ${asCode(lines.join(' && '))}`;
}

/** By hand, nothing is backed up first and no copy is disconnected. */
function precaution({ kind, vmid }: CreationChange, isCopy: boolean): CardText {
  if (kind === 'replace') return cardText`back it up with ${commandText('backup run', { vmid })}, then restore it `;
  if (!isCopy) return 'restore it ';
  return 'restore it by hand, and before you start it, disconnect it and untick Start at boot; ';
}
