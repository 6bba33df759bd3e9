import { BACKUP_MODES } from '../../src/core/backups/backups.ts';
import { checkTimeText, choiceOption, defineOption, type OptionReading, patternReader, quoteTyped } from './define.ts';
import { readTypedSchedule } from './read-schedule.ts';

const VOLUME_ID = /^[a-z][\w.-]*:backup\/[\w.:+/-]{1,200}$/i;

/** The value is `latest`, a time as people write it, or the volume id as Proxmox shows it. */
export const backupOption = defineOption<string>({
  summary: 'Which backup: latest, a day, a time, or its volume id; default: latest',
  example: 'from:latest',
  completes: 'backup',
  takes: 'words',
  read: (text): OptionReading<string> => {
    if (/^(latest|newest|last)$/i.test(text)) return { value: 'latest' };
    if (VOLUME_ID.test(text)) return { value: text };
    const time = checkTimeText(text, 'past');
    if ('value' in time) return time;
    return { problem: `${quoteTyped(text)} names no backup: write latest, a day, a time, or its volume id` };
  },
});

export const backupVolumeOption = defineOption<string>({
  summary: 'The backup, by its volume id',
  example: 'volume:…',
  read: (text): OptionReading<string> => {
    if (VOLUME_ID.test(text)) return { value: text };
    return { problem: `${quoteTyped(text)} is not the volume id of a backup: write it as STORAGE:backup/NAME` };
  },
});

export const backupModeOption = choiceOption(BACKUP_MODES, {
  summary: 'Backup mode; default: snapshot',
  example: 'mode:stop',
});

export const testedBeforeOption = choiceOption(['overwrite'], {
  summary: 'If the test passes, its result offers the overwrite from that backup',
  example: 'before:overwrite',
});

export const newBackupJobOption = defineOption<string>({
  summary: 'Name of the new backup job',
  alsoNamed: 'name',
  example: 'job:nightly',
  read: patternReader(
    /^[a-z][\w-]{1,49}$/i,
    'a name for a job: a letter, then letters, digits, - or _, 2 to 50 in all',
  ),
});

/** The value is a calendar event, as it is sent to Proxmox. */
export const backupScheduleOption = defineOption({
  summary: 'When it runs: 02:30, sat 03:00, weekdays at 11pm, every 6 hours',
  example: 'schedule:02:30',
  takes: 'words',
  read: readTypedSchedule,
});
