import { nodePowerCommand } from './maintenance/power.ts';

export const nodeReboot = nodePowerCommand('reboot');
