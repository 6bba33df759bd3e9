import { recoverCommand } from '../guest/recover/command.ts';

export const vmRecover = recoverCommand('qemu');
