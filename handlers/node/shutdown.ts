import { nodePowerCommand } from './maintenance/power.ts';

export const nodeShutdown = nodePowerCommand('shutdown');
