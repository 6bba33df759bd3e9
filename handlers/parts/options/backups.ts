import { option, type Reading, shown, timeText } from './define.ts';

const VOLUME_ID = /^[a-z][\w.-]*:backup\/[\w.:+/-]{1,200}$/i;

/** The value is `latest`, a time as people write it, or the volume id as Proxmox shows it. */
export const backup = option<string>({
  summary: 'Which backup: latest, a day, a time, or its volume id; default: latest',
  example: 'from:latest',
  takes: 'words',
  read: (text): Reading<string> => {
    if (/^(latest|newest|last)$/i.test(text)) return { value: 'latest' };
    if (VOLUME_ID.test(text)) return { value: text };
    const time = timeText(text, 'past');
    if ('value' in time) return time;
    return { problem: `${shown(text)} names no backup: write latest, a day, a time, or its volume id` };
  },
});

export const backupVolume = option<string>({
  summary: 'The backup, by its volume id',
  example: 'volume:…',
  read: (text): Reading<string> => {
    if (VOLUME_ID.test(text)) return { value: text };
    return { problem: `${shown(text)} is not the volume id of a backup: write it as STORAGE:backup/NAME` };
  },
});
