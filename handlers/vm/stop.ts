import { powerCommand } from '../guest/power.ts';

export const vmStop = powerCommand('qemu', 'stop');
