import { powerCommand } from '../guest/power.ts';

export const ctStart = powerCommand('lxc', 'start');
