import { recoverCommand } from '../guest/recover/command.ts';

export const ctRecover = recoverCommand('lxc');
