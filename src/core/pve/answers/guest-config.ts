import { z } from 'zod';
import type { GuestConfig } from '../guest-config.ts';
import { flag } from './fields.ts';

/** `/nodes/N/TYPE/VMID/config` has open keys (net0, mp3, scsi1). Each value becomes the text that the guest's file has. */
export const GuestConfigAnswer = z.record(z.string(), z.unknown()).transform((answer): GuestConfig => {
  const settings: [string, string][] = [];
  for (const [key, value] of Object.entries(answer)) {
    const setting = key === 'lxc' ? joinRawLines(value) : asInFile(value);
    if (setting !== undefined) settings.push([key, setting]);
  }
  return Object.fromEntries(settings);
});

function asInFile(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? '1' : '0';
  return undefined;
}

/** The raw lines of a container arrive as a list of pairs. */
function joinRawLines(pairs: unknown): string | undefined {
  if (!Array.isArray(pairs)) return undefined;
  return pairs
    .filter(Array.isArray)
    .map(([key, value]) => `${asInFile(key) ?? ''}: ${asInFile(value) ?? ''}`)
    .join('\n');
}

/** “Start at boot” is off unless it is set. The result is undefined when the setting cannot be read. */
export function startsAtBoot(config: GuestConfig): boolean | undefined {
  return flag.safeParse(config['onboot'] ?? '0').data;
}
