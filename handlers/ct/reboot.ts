import { powerCommand } from '../guest/power.ts';

export const ctReboot = powerCommand('lxc', 'reboot');
