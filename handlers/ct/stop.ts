import { powerCommand } from '../guest/power.ts';

export const ctStop = powerCommand('lxc', 'stop');
