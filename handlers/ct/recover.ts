import { recoverCommand } from '../failover/command.ts';

export const ctRecover = recoverCommand('lxc');
