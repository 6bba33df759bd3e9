import { powerCommand } from '../guest/power.ts';

export const vmShutdown = powerCommand('qemu', 'shutdown');
