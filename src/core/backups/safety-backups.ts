import { RUN_MARKER } from '../plans/placeholders.ts';
import type { Backup } from './backups.ts';

/** An overwrite first saves the state that it replaces. That safety backup has this mark in its notes. */
export const SAFETY_BACKUP_MARK = `safety-backup ${RUN_MARKER}`;

/** A destroy may first make a last backup. */
export const LAST_BACKUP_MARK = `last-backup ${RUN_MARKER}`;

export const hasLastBackupMark = ({ notes = '' }: Pick<Backup, 'notes'>): boolean =>
  notes.includes(LAST_BACKUP_MARK.replace('{run}', ''));

const MARK_OF_ANY_RUN = SAFETY_BACKUP_MARK.replace('{run}', '');

export const hasSafetyMark = ({ notes = '' }: Pick<Backup, 'notes'>): boolean => notes.includes(MARK_OF_ANY_RUN);
