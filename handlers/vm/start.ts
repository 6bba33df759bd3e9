import { powerCommand } from '../guest/power.ts';

export const vmStart = powerCommand('qemu', 'start');
