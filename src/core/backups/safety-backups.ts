import { RUN_MARKER } from '../plans/placeholders.ts';
import type { Backup } from './backups.ts';

/** An overwrite first saves the state that it replaces. That safety backup has this mark in its notes. */
export const SAFETY_BACKUP_MARK = `safety-backup ${RUN_MARKER}`;

const MARK_OF_ANY_RUN = SAFETY_BACKUP_MARK.replace('{run}', '');

export const hasSafetyMark = ({ notes = '' }: Pick<Backup, 'notes'>): boolean => notes.includes(MARK_OF_ANY_RUN);
