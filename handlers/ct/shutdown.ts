import { powerCommand } from '../guest/power.ts';

export const ctShutdown = powerCommand('lxc', 'shutdown');
