import { powerCommand } from '../guest/power.ts';

export const vmReboot = powerCommand('qemu', 'reboot');
