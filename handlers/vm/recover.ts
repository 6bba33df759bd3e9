import { recoverCommand } from '../failover/command.ts';

export const vmRecover = recoverCommand('qemu');
